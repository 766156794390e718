import { setTimeout as delay } from "node:timers/promises";

import { BenchError } from "../errors.ts";
import { respCall } from "./resp-call.ts";

export interface Waits {
  readonly p999Ms: number;
  readonly maxMs: number;
}

/** Event loop delays. `own` excludes the time spent waiting for a CPU. */
export interface LoopDelays {
  readonly all: Waits;
  readonly own: Waits;
}

/** A server or cluster that is measured. */
export interface Peer {
  readonly name: string;
  /** Name and version of the program, for the report. */
  readonly version: string;
  /** Where clients connect, the leader (or master) first. */
  readonly ports: readonly number[];
  /** The ports of all processes, if `ports` omits some. */
  readonly allPorts?: readonly number[];
  /** The TLS counterparts of `ports`, if there are any. */
  readonly tlsPorts?: readonly number[];
  /** Moves the current leader's ports to the front, for peers that elect one. */
  readonly followLeader?: () => Promise<void>;
  /** The event loop delays since the last call, for peers that report them. */
  readonly takeLoopDelays?: () => Promise<LoopDelays>;
  /** Throws if one of its processes has exited. */
  assertRunning(): void;
  stop(): Promise<void>;
}

const POLL_MS = 50;

/** Polls until `check` holds. A BenchError, such as a refused connection, counts as false. */
export async function waitUntil(
  what: string,
  timeoutMs: number,
  check: () => Promise<boolean>,
  pollMs: number = POLL_MS,
): Promise<void> {
  const deadlineMs = Date.now() + timeoutMs;
  let last = "";
  while (Date.now() < deadlineMs) {
    try {
      if (await check()) {
        return;
      }
    } catch (error) {
      if (!(error instanceof BenchError)) {
        throw error;
      }
      last = `: ${error.message}`;
    }
    await delay(pollMs);
  }
  throw new BenchError(`${what} did not happen in ${timeoutMs / 1000} s${last}`);
}

/** One field of INFO, such as `used_memory`; empty if it is not there. */
export async function infoField(port: number, section: string, field: string): Promise<string> {
  const text = await respCall(port, "INFO", section);
  const line = text.split("\r\n").find((candidate) => candidate.startsWith(`${field}:`));
  return line?.slice(field.length + 1) ?? "";
}
