import { setTimeout as delay } from "node:timers/promises";

import { BenchError } from "../errors.ts";
import { respCall } from "./resp-call.ts";

export interface Waits {
  readonly p999Ms: number;
  readonly maxMs: number;
}

/** How late an event loop was, and how late without the time in which others had its processor. */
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
  /** Of all its processes, where clients do not connect to each. */
  readonly allPorts?: readonly number[];
  /** `ports` with TLS, where it is spoken. */
  readonly tlsPorts?: readonly number[];
  /** Puts the ports of whoever leads now first, where that can change. */
  readonly followLeader?: () => Promise<void>;
  /** How late its event loop was since the last call, where it tells. */
  readonly takeLoopDelays?: () => Promise<LoopDelays>;
  /** Throws if a process of it has ended. */
  assertRunning(): void;
  stop(): Promise<void>;
}

const POLL_MS = 50;

/** Asks until `check` holds; a refused connection is an answer that does not hold yet. */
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
