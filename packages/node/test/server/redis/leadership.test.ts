/** FAILOVER and FERRITE.LEADER: the operations that they request, and the replies for each outcome. */
import { describe, expect, it } from "vitest";
import type { LeadershipOutcome } from "../../../src/cluster/replica/members/transfer-requests.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const OTHER = {
  id: "00000000-0000-4000-8000-0000000000bb",
  name: "node-b",
  peerAddress: "10.0.0.2:16379",
  clientAddress: "10.0.0.2:6379",
  learner: false,
  isSelf: false,
  isLeader: false,
  connected: true,
  matchIndex: 9,
};

async function started(): Promise<{
  readonly ask: (...words: string[]) => Promise<string>;
  readonly server: Awaited<ReturnType<typeof startTestServer>>;
}> {
  const server = await startTestServer();
  server.replica.extraMembers = [OTHER];
  const client = await server.connect();
  return { server, ask: (...words) => client.ask(...words) };
}

describe("FAILOVER", () => {
  it("requests a leadership transfer to any member, and replies when the transfer is accepted", async () => {
    const { ask, server } = await started();
    expect(await ask("FAILOVER")).toBe("+OK\r\n");
    expect(server.replica.leadership.asked).toEqual([
      { operation: { kind: "transfer", target: null }, until: "accepted", timeoutMs: 10_000 },
    ]);
  });

  it("finds the target member by its client address, and accepts a TIMEOUT", async () => {
    const { ask, server } = await started();
    expect(await ask("failover", "TO", "10.0.0.2", "6379", "TIMEOUT", "500")).toBe("+OK\r\n");
    expect(server.replica.leadership.asked).toEqual([
      { operation: { kind: "transfer", target: OTHER.id }, until: "accepted", timeoutMs: 500 },
    ]);
  });

  it("cancels the transfer with ABORT", async () => {
    const { ask, server } = await started();
    expect(await ask("FAILOVER", "ABORT")).toBe("+OK\r\n");
    expect(server.replica.leadership.asked[0]?.operation).toEqual({ kind: "cancel" });
    server.replica.leadership.outcome = "nothing";
    expect(await ask("FAILOVER", "ABORT")).toBe("-ERR No failover in progress.\r\n");
  });

  it.each([
    [["BOGUS"], "ERR syntax error"],
    [["ABORT", "FORCE"], "ERR syntax error"],
    [["TO", "10.0.0.2"], "ERR syntax error"],
    [["TO", "10.0.0.2", "x"], "ERR value is not an integer or out of range"],
    [["TIMEOUT", "x"], "ERR value is not an integer or out of range"],
    [["TIMEOUT", "0"], "ERR FAILOVER timeout must be greater than 0"],
    [["TIMEOUT", "3600001"], "ERR FAILOVER timeout must not be greater than 3600000"],
    [["TO", "10.0.0.9", "6379"], "ERR FAILOVER target HOST and PORT is not a replica."],
    [["FORCE"], "ERR FAILOVER with force option requires both a timeout and target HOST and IP."],
    [
      ["TO", "10.0.0.2", "6379", "FORCE", "TIMEOUT", "5"],
      "ERR FAILOVER FORCE is not supported: a node that lacks acknowledged writes cannot become leader. Without FORCE, the target catches up first",
    ],
  ])("refuses %j", async (words, error) => {
    const { ask, server } = await started();
    expect(await ask("FAILOVER", ...words)).toBe(`-${error}\r\n`);
    expect(server.replica.leadership.asked).toEqual([]);
  });

  it.each<[LeadershipOutcome, string]>([
    ["underWay", "-ERR FAILOVER already in progress.\r\n"],
    ["nobody", "-ERR FAILOVER requires connected replicas.\r\n"],
    ["timeout", "-CLUSTERDOWN no leader responded; leadership is unchanged\r\n"],
  ])(
    'replies with a matching error if the transfer has the outcome "%s"',
    async (outcome, reply) => {
      const { ask, server } = await started();
      server.replica.leadership.outcome = outcome;
      expect(await ask("FAILOVER")).toBe(reply);
    },
  );

  it("has its progress shown in INFO", async () => {
    const { ask, server } = await started();
    expect(await ask("INFO", "replication")).toContain("master_failover_state:no-failover");
    server.replica.leadership.handingOver = true;
    expect(await ask("INFO", "replication")).toContain(
      "master_failover_state:failover-in-progress",
    );
  });
});

describe("FERRITE.LEADER", () => {
  it("without arguments replies with the fields `name` and `handing_over`", async () => {
    const { ask } = await started();
    const reply = await ask("FERRITE.LEADER");
    expect(reply).toContain("name\r\n");
    expect(reply).toContain("handing_over\r\n");
  });

  it("replies to TRANSFER only after leadership has moved to the target", async () => {
    const { server } = await started();
    server.replica.leadership.outcome = null;
    const client = await server.connect();
    client.send("FERRITE.LEADER TRANSFER node-b");
    await until(() => server.replica.leadership.waiting.length === 1);
    expect(server.replica.leadership.asked[0]).toMatchObject({
      operation: { kind: "transfer", target: OTHER.id },
      until: "moved",
    });
    expect(client.receivedBytes).toBe(0);
    server.replica.leadership.waiting[0]("accepted");
    expect(await client.expectBytes("+OK\r\n")).toBe("+OK\r\n");
  });

  it("replies OK to TRANSFER at once if the target is already leader, and refuses an unknown name", async () => {
    const { ask, server } = await started();
    server.replica.extraMembers = [{ ...OTHER, isLeader: true }];
    expect(await ask("FERRITE.LEADER", "TRANSFER", "node-b")).toBe("+OK\r\n");
    expect(await ask("FERRITE.LEADER", "TRANSFER", "node-x")).toBe(
      "-ERR no member has this name\r\n",
    );
    expect(await ask("FERRITE.LEADER", "TRANSFER", "node-b", "x")).toBe("-ERR syntax error\r\n");
    expect(server.replica.leadership.asked).toEqual([]);
  });

  it.each<[LeadershipOutcome, RegExp]>([
    ["nobody", /^-REFUSED no voter can take over/],
    ["underWay", /^-REFUSED a leadership transfer is already in progress/],
    ["stays", /^-REFUSED the target node did not take over in time/],
    ["notLeader", /^-CLUSTERDOWN no leader responded/],
  ])('replies to TRANSFER with a matching error if the outcome is "%s"', async (outcome, reply) => {
    const { ask, server } = await started();
    server.replica.leadership.outcome = outcome;
    expect(await ask("FERRITE.LEADER", "TRANSFER")).toMatch(reply);
  });

  it("requests a step-down for STEPDOWN, and a cancellation of the transfer for CANCEL", async () => {
    const { ask, server } = await started();
    expect(await ask("FERRITE.LEADER", "STEPDOWN")).toBe("+OK\r\n");
    expect(await ask("FERRITE.LEADER", "CANCEL")).toBe("+OK\r\n");
    expect(server.replica.leadership.asked.map(({ operation }) => operation.kind)).toEqual([
      "stepDown",
      "cancel",
    ]);
    expect(await ask("FERRITE.LEADER", "HELP")).toContain("TRANSFER [<name>]");
  });
});
