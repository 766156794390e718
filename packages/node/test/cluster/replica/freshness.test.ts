import { beforeEach, describe, expect, it } from "vitest";
import {
  ASKS_PER_CLOCK_READ,
  Freshness,
  RENEWAL_MS_MAX,
} from "../../../src/cluster/replica/users/freshness.ts";

let nowMs: number;
let busyMs: number;
let isAlone: boolean;
let knowsLeader: boolean;
let requests: ((errorText: string | null) => void)[];
let freshness: Freshness;
let endTurn: () => void;
let clockReads: number;
/** The running checks of the standby, or null without a standby. */
let standbyChecks: (() => void)[] | null;

/** Returns the error that the first command of an event loop tick would get. */
function refusal(): string | null {
  endTurn();
  return freshness.refusal();
}

/**
 * Advances time to `atMs` in ticks of 10 ms. If `answer` is given, each tick completes the oldest confirmation request with it:
 * null for success, or an error text.
 */
function runTo(atMs: number, answer?: string | null): void {
  for (; nowMs < atMs; nowMs += 10) {
    freshness.tick();
    if (answer !== undefined) requests.shift()?.(answer);
  }
}

beforeEach(() => {
  nowMs = 1_000_000;
  busyMs = 0;
  isAlone = false;
  knowsLeader = false;
  requests = [];
  clockReads = 0;
  standbyChecks = null;
  endTurn = () => undefined;
  freshness = new Freshness(
    {
      monotonicMs: () => {
        clockReads++;
        return nowMs;
      },
      defer: (run) => {
        endTurn = run;
      },
      confirm: (done) => void requests.push(done),
      checkStandby: (done) => standbyChecks?.push(done) !== undefined,
      busyMs: () => busyMs,
      isAlone: () => isAlone,
      knowsLeader: () => knowsLeader,
    },
    10_000,
  );
});

describe("ACL state that became stale while nodes ran slow commands", () => {
  beforeEach(() => {
    knowsLeader = true;
    runTo(nowMs + 10, null);
    nowMs += 12_000;
    busyMs += 11_000;
  });

  it("is not used, and requests wait until the state is confirmed to be up to date", async () => {
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
    const delay = freshness.delay();
    runTo(nowMs + 20, null);
    await expect(delay).resolves.toBeUndefined();
    expect([refusal(), freshness.delay()]).toEqual([null, null]);
  });

  it.each([
    ["the leader is lost", () => (knowsLeader = false)],
    ["the staleness bound has passed, not counting slow commands", () => (nowMs += 9000)],
  ])("causes waiting requests to be refused once %s", async (_name, change) => {
    const delay = freshness.delay();
    change();
    freshness.tick();
    await expect(delay).resolves.toBeUndefined();
    expect(freshness.delay()).toBeNull();
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
  });
});

describe("a node's trust that its ACL state is up to date", () => {
  it("begins only with the first confirmation by a majority", () => {
    freshness.tick();
    expect(refusal()).toMatch(/^CLUSTERDOWN .* since it was started/);
    expect(freshness.stalenessMs).toBe(Infinity);
    requests[0](null);
    expect(refusal()).toBeNull();
  });

  it("does not begin with a confirmation that would expire before the next one may arrive", () => {
    freshness.tick();
    nowMs += 9900;
    requests.shift()!(null);
    expect(refusal()).toMatch(/^LOADING/);
    runTo(nowMs + 10, null);
    nowMs += 9000;
    expect(refusal()).toBeNull();
  });

  it("is extended by a late confirmation while it still lasts", () => {
    runTo(nowMs + 10, null);
    nowMs += 1000;
    freshness.tick();
    nowMs += 8000;
    requests.shift()!(null);
    nowMs += 1900;
    expect(refusal()).toBeNull();
  });

  it("expires when the staleness bound has passed since the confirmation was requested, not since it was received (S09)", () => {
    freshness.tick();
    nowMs += 4000;
    requests[0](null);
    nowMs += 5999;
    expect(refusal()).toBeNull();
    nowMs += 1;
    expect(refusal()).toBe(
      "CLUSTERDOWN this node has had no contact with a majority of the cluster for 10000 ms, so " +
        "its ACL state may be stale (acl-max-staleness-ms)",
    );
  });

  it("expires with a different error, which includes the age of the last confirmation, if the leader is reachable", () => {
    freshness.tick();
    requests[0](null);
    nowMs += 12_345;
    knowsLeader = true;
    expect(refusal()).toBe(
      "CLUSTERDOWN this node hears the leader, but has not been confirmed up to date for 12345 " +
        "ms, so its ACL state may be stale (acl-max-staleness-ms)",
    );
    expect(freshness.stalenessMs).toBe(12_345);
  });

  it("lasts while confirmations succeed, ends when they keep failing, and returns when they succeed again", () => {
    runTo(1_100_000, null);
    expect(refusal()).toBeNull();
    requests = [];
    runTo(1_120_000, "CLUSTERDOWN no leader");
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
    runTo(1_120_020, null);
    expect(refusal()).toBeNull();
  });

  it("is renewed with one confirmation request at a time, about once per second", () => {
    runTo(1_010_000);
    expect(requests).toHaveLength(1);
    let asked = 0;
    for (; nowMs < 1_020_000; nowMs += 10) {
      freshness.tick();
      const request = requests.shift();
      if (request !== undefined) asked++;
      request?.(null);
    }
    // The count is eleven in ten seconds, not ten, because it includes the request that was already pending before the loop.
    expect(asked).toBe(11);
  });

  it("follows a lowered staleness bound at once, and is then renewed after an eighth of that bound", () => {
    freshness.tick();
    requests.shift()!(null);
    freshness.maxStalenessMs = 800;
    nowMs += 799;
    expect(refusal()).toBeNull();
    nowMs += 1;
    expect(refusal()).toMatch(/for 800 ms/);
    expect(freshness.maxStalenessMs).toBe(800);
    freshness.tick();
    requests.shift()!(null);
    nowMs += 99;
    freshness.tick();
    expect(requests).toHaveLength(0);
    nowMs += 1;
    freshness.tick();
    expect(requests).toHaveLength(1);
  });

  it("expires even if no timer tick has run, as after a process pause", () => {
    freshness.tick();
    requests[0](null);
    nowMs += 3_600_000;
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
  });

  it("can be discarded, and is then restored only by a confirmation that was requested afterwards", () => {
    freshness.tick();
    requests.shift()!(null);
    nowMs += 2000;
    freshness.tick();
    freshness.forget();
    requests.shift()!(null);
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
    freshness.tick();
    requests.shift()!(null);
    expect(refusal()).toBeNull();
  });

  it("expires one second after a wall clock jump, until a confirmation that was requested after the jump arrives", () => {
    freshness.tick();
    requests.shift()!(null);
    nowMs += 1200;
    freshness.tick();
    freshness.renew();
    // This completes a request that was made before the jump, so it must not count as a renewal.
    requests.shift()!(null);
    nowMs += RENEWAL_MS_MAX - 1;
    expect(refusal()).toBeNull();
    nowMs += 1;
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
    freshness.tick();
    requests.shift()!(null);
    expect(refusal()).toBeNull();
  });

  it("is not extended by a wall clock jump", () => {
    freshness.tick();
    requests.shift()!(null);
    nowMs += 9900;
    freshness.renew();
    nowMs += 100;
    expect(refusal()).toMatch(/^CLUSTERDOWN/);
  });

  it("is checked with one clock read per event loop tick, and another every ASKS_PER_CLOCK_READ checks", () => {
    freshness.tick();
    requests.shift()!(null);
    clockReads = 0;
    for (let ask = 0; ask < ASKS_PER_CLOCK_READ; ask++) freshness.refusal();
    expect(clockReads).toBe(1);
    nowMs += 10_000;
    expect(freshness.refusal()).toMatch(/^CLUSTERDOWN/);
    expect(clockReads).toBe(2);
  });

  it("never expires in a single-node cluster", () => {
    isAlone = true;
    freshness.tick();
    nowMs += 3_600_000;
    expect(refusal()).toBeNull();
  });
});

it("a node with a standby checks it after a start and after a loss of its quorum, but not while it serves", () => {
  standbyChecks = [];
  for (let outage = 0; outage < 2; outage++) {
    runTo(nowMs + 30_000, null);
    expect(refusal()).toContain("checking that its standby has not been promoted");
    expect(standbyChecks).toHaveLength(1);
    standbyChecks.pop()!();
    runTo(nowMs + 30_000, null);
    expect([refusal(), standbyChecks]).toEqual([null, []]);
    runTo(nowMs + 10_000, "CLUSTERDOWN no quorum");
  }
});
