/**
 * The protocol between `ferrite drill` and `ferrite dev`: one JSON line per request and reply, over a Unix socket in
 * the cluster's folder. File permissions restrict access.
 */
import { join } from "node:path";
import { shortPath } from "../terminal/paths.ts";
import type { World } from "../world.ts";

/**
 * The actions on a node:
 *   kill    SIGKILL, to simulate a crash
 *   pause   SIGSTOP
 *   resume  SIGCONT
 *   wipe    delete its data; the node must not be running
 *   start   start it, without waiting until it serves
 */
export type DrillAct = "kill" | "pause" | "resume" | "wipe" | "start";

export type ControlRequest =
  | { readonly do: "describe" }
  | { readonly do: DrillAct; readonly node: string };

export interface DescribedNode {
  readonly name: string;
  readonly shardId: number;
  readonly port: number;
  readonly isRunning: boolean;
  readonly logFile: string;
}

export type ControlAnswer =
  | { readonly ok: true; readonly nodes: readonly DescribedNode[] }
  | { readonly ok: false; readonly problem: string };

export const REQUEST_BYTES_MAX = 1024;

/** Relative if possible, because socket paths are limited to about 100 characters. */
export function controlPath(world: World, dataDirectory: string): string {
  return shortPath(world.workingDirectory, join(dataDirectory, "control"));
}
