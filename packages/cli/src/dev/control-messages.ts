/**
 * What a drill and the `ferrite dev` whose cluster it breaks say to each other: a line of JSON each way, over a Unix socket
 * in the folder of the cluster. Only who may use that folder can speak there.
 */
import { join } from "node:path";
import { shortPath } from "../terminal/short-path.ts";
import type { World } from "../world.ts";

/**
 * kill    its process ends at once, as when a machine loses power
 * pause   it stands still, and nobody hears it
 * resume  it goes on
 * wipe    its data are deleted; it must not run
 * start   it is started; nobody waits until it serves
 */
export type DrillAct = "kill" | "pause" | "resume" | "wipe" | "start";

export type ControlRequest =
  | { readonly do: "describe" }
  | { readonly do: DrillAct; readonly node: string };

export interface DescribedNode {
  readonly name: string;
  /** Absent if `ferrite dev` is of release 0.1.0. */
  readonly shardId?: number;
  readonly port: number;
  readonly isRunning: boolean;
  readonly logFile: string;
}

export type ControlAnswer =
  | { readonly ok: true; readonly nodes: readonly DescribedNode[] }
  | { readonly ok: false; readonly problem: string };

/** No request is longer. */
export const REQUEST_BYTES_MAX = 1024;

/** Relative where that is possible: the kernel takes about a hundred characters. */
export function controlPath(world: World, dataDirectory: string): string {
  return shortPath(world.workingDirectory, join(dataDirectory, "control"));
}
