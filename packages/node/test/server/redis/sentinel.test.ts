import { describe, expect, it, vi } from "vitest";
import { parseConfig } from "../../../src/config/parse-config.ts";
import type { MemberView } from "../../../src/cluster/replica/replica-view.ts";
import {
  LEADERLESS_ELECTION_TIMEOUTS_MAX,
  LeaderWatch,
} from "../../../src/server/redis/sentinel/commands.ts";

const ELECTION_TIMEOUT_MS = 500;
const LIMIT_MS = LEADERLESS_ELECTION_TIMEOUTS_MAX * ELECTION_TIMEOUT_MS;

function watched() {
  const leader = { isLeader: true, connected: true, silenceMs: 0 };
  const replica = {
    members: () => [leader as unknown as MemberView],
    leaderSilenceMs: () => leader.silenceMs,
  };
  return { leader, watch: new LeaderWatch(replica, ELECTION_TIMEOUT_MS) };
}

describe("A request to the Sentinel port for the master's address", () => {
  it("waits during an election, and gets its reply if its client is still connected", () => {
    const { leader, watch } = watched();
    watch.advance(0);
    leader.connected = false;
    const [waiting, gone] = [vi.fn<() => void>(), vi.fn<() => void>()];
    watch.afterElection(waiting);
    watch.afterElection(gone)();
    expect(watch.advance(LIMIT_MS - 1)).toBe(false);
    expect(waiting).not.toHaveBeenCalled();
    leader.connected = true;
    expect(watch.advance(1)).toBe(false);
    expect(waiting).toHaveBeenCalledOnce();
    expect(gone).not.toHaveBeenCalled();
  });

  it("stops waiting after a time limit without a leader, at which point the loss of the quorum is reported once", () => {
    const { leader, watch } = watched();
    watch.advance(0);
    leader.silenceMs = LIMIT_MS;
    const waiting = vi.fn<() => void>();
    watch.afterElection(waiting);
    expect([LIMIT_MS - 1, 1, LIMIT_MS].map((ms) => watch.advance(ms))).toEqual([
      false,
      true,
      false,
    ]);
    expect(waiting).toHaveBeenCalledOnce();
    expect(watch.master()).toBeUndefined();
  });

  it("does not wait on a node that has had no leader since it started", () => {
    const { leader, watch } = watched();
    leader.isLeader = false;
    expect([watch.isElecting, watch.advance(LIMIT_MS)]).toEqual([false, false]);
  });
});

it.each([
  ["sentinel-port 6379", "is the same as port"],
  ["sentinel-port auto", "must be a fixed port"],
  ["sentinel-port 26379\nport auto", "needs a fixed port"],
  ["sentinel-tls-port 26380", "needs a fixed tls-port"],
  ['sentinel-master-name "my master"', "must be a name"],
])("the configuration parser rejects the invalid Sentinel setting %j", (content, problem) => {
  const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
  expect(() => parseConfig({ file: { path: "ferrite.conf", content } }, host)).toThrow(problem);
});
