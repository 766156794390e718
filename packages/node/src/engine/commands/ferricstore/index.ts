/** The commands from FerricStore: compare-and-set, locks, rate limits and stampede protection. */
import type { CommandSpec } from "../command.ts";
import { cas } from "./cas.ts";
import { extend, lock, unlock } from "./lock-commands.ts";
import { fetchOrCompute, fetchOrComputeError, fetchOrComputeResult } from "./fetch-or-compute.ts";
import { ferricstoreKeyInfo, keyInfo } from "./key-info.ts";
import { ratelimitAdd } from "./ratelimit-add.ts";

export const ferricstoreCommands: readonly CommandSpec[] = [
  cas,
  extend,
  fetchOrCompute,
  fetchOrComputeError,
  fetchOrComputeResult,
  ferricstoreKeyInfo,
  keyInfo,
  lock,
  ratelimitAdd,
  unlock,
];
