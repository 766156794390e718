/** A node shuts down even if its components hang or throw. */
import { pino, type Logger } from "pino";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Draining } from "../../../src/app/startup/shutdown/draining.ts";
import {
  NodeShutdown,
  PART_CLOSE_TIMEOUT_MS,
  Parts,
} from "../../../src/app/startup/shutdown/node-shutdown.ts";

const DELAY_MS = 2000;

let closed: string[];
let logged: string[];
let parts: Parts;
let draining: Draining;

beforeEach(() => {
  vi.useFakeTimers();
  closed = [];
  logged = [];
  parts = new Parts();
  draining = new Draining();
  parts.add("disk", () => void closed.push("disk"));
});
afterEach(() => {
  vi.useRealTimers();
});

function logger(): Logger {
  return pino({ level: "info" }, { write: (line: string) => void logged.push(line) });
}

function ending(delayMs = 0): NodeShutdown {
  return new NodeShutdown({ parts, draining, logger: logger(), delayMs });
}

function hang(): Promise<void> {
  return new Promise(() => undefined);
}

describe("a node that is asked to stop", () => {
  it("starts draining at once, waits for the shutdown delay, and then closes its components in reverse order of registration", async () => {
    parts.add("clients", () => void closed.push("clients"));
    const node = ending(DELAY_MS);
    const stopped = node.stop();
    expect(node.stop()).toBe(stopped);
    expect(draining.isDraining).toBe(true);
    await vi.advanceTimersByTimeAsync(DELAY_MS - 1);
    expect(closed).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    await stopped;
    expect(closed).toEqual(["clients", "disk"]);
    expect(await node.ended).toBeNull();
  });

  it("skips the rest of the shutdown delay if the node fails meanwhile", async () => {
    const node = ending(DELAY_MS);
    const stopped = node.stop();
    const error = new Error("the disk is gone");
    node.fail(error);
    await stopped;
    expect(await node.ended).toBe(error);
    expect(node.cause).toBe(error);
    expect(vi.getTimerCount()).toBe(1);
  });

  it("logs a component that hangs or throws while closing, and goes on to close the remaining components", async () => {
    parts.add("clients", hang);
    parts.add("thrower", () => Promise.reject(new Error("no")));
    parts.add("patient", hang, PART_CLOSE_TIMEOUT_MS * 2);
    const node = ending();
    const stopped = node.stop();
    await vi.advanceTimersByTimeAsync(PART_CLOSE_TIMEOUT_MS * 3 - 1);
    expect(closed).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    await stopped;
    expect(closed).toEqual(["disk"]);
    expect(await node.ended).toMatchObject({
      code: "UNCLOSED",
      message: "these components did not close in time: patient, clients",
    });
    expect(logged.filter((line) => line.includes("did not close in time"))).toHaveLength(2);
    expect(logged.filter((line) => line.includes("did not close cleanly"))).toHaveLength(1);
  });
});

describe("a node that fails", () => {
  it("stops after 25 s even if many of its components hang while closing", async () => {
    for (const name of ["a", "b", "c", "d", "e", "f"]) parts.add(name, hang);
    const node = ending();
    const error = new Error("the disk is gone");
    node.fail(error);
    let ended: Error | null = null;
    void node.ended.then((cause) => {
      ended = cause;
    });
    await vi.advanceTimersByTimeAsync(24_999);
    expect(ended).toBeNull();
    await vi.advanceTimersByTimeAsync(1);
    expect(ended).toBe(error);
  });
});
