/** Before a leader shuts down, it transfers leadership if another node can take over (O10). */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Replica } from "../../../src/cluster/replica/replica.ts";
import { Draining } from "../../../src/app/startup/shutdown/draining.ts";

const ELECTION_TIMEOUT_MS = 500;

/** A fake replica that is the leader until the test changes `leader`. It counts the requests to transfer leadership. */
class FakeReplica {
  readonly nodeId = "n1";
  leader: string | null = "n1";
  asked = 0;
  canHandOver = true;
  readonly core = { leader: (): string | null => this.leader };
  role = (): string => (this.leader === "n1" ? "leader" : "follower");
  handOver(): boolean {
    this.asked++;
    return this.canHandOver;
  }
}

let replica: FakeReplica;
let isOver: boolean;

beforeEach(() => {
  vi.useFakeTimers();
  replica = new FakeReplica();
  isOver = false;
});
afterEach(() => {
  vi.useRealTimers();
});

function handOver(electionTimeoutMs = ELECTION_TIMEOUT_MS): void {
  void new Draining().handOver(replica as unknown as Replica, { electionTimeoutMs }).then(() => {
    isOver = true;
  });
}

it("O10 a stopping leader waits until another node has been elected", async () => {
  handOver();
  await vi.advanceTimersByTimeAsync(20);
  replica.leader = null;
  const { asked } = replica;
  await vi.advanceTimersByTimeAsync(20);
  expect([isOver, replica.asked]).toEqual([false, asked]);
  replica.leader = "n2";
  await vi.advanceTimersByTimeAsync(20);
  expect(isOver).toBe(true);
});

it("O10 a stopping leader retries the leadership transfer for two election timeouts", async () => {
  handOver();
  await vi.advanceTimersByTimeAsync(2 * ELECTION_TIMEOUT_MS - 10);
  expect(isOver).toBe(false);
  expect(replica.asked).toBeGreaterThan(2);
  await vi.advanceTimersByTimeAsync(20);
  expect(isOver).toBe(true);
});

it("O10 a stopping leader waits at most 8 s, and not at all if no node can take over", async () => {
  handOver(60_000);
  await vi.advanceTimersByTimeAsync(7_990);
  expect(isOver).toBe(false);
  await vi.advanceTimersByTimeAsync(20);
  expect(isOver).toBe(true);
  isOver = false;
  replica.canHandOver = false;
  handOver();
  await vi.advanceTimersByTimeAsync(0);
  expect(isOver).toBe(true);
});
