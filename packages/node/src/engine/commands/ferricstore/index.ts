/** Commands that FerricStore's users know: locks, limits, and values that one client computes for all. */
import type { CommandSpec } from "../command.ts";
import { cas } from "./cas.ts";
import { extend } from "./extend.ts";
import { fetchOrCompute } from "./fetch-or-compute.ts";
import { fetchOrComputeError } from "./fetch-or-compute-error.ts";
import { fetchOrComputeResult } from "./fetch-or-compute-result.ts";
import { ferricstoreKeyInfo, keyInfo } from "./key-info.ts";
import { lock } from "./lock.ts";
import { ratelimitAdd } from "./ratelimit-add.ts";
import { unlock } from "./unlock.ts";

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
