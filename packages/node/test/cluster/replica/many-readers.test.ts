/** While a node serves a large number of blocked readers, it applies no further entries, but it continues to replicate. */
import { expect, it } from "vitest";
import { xread } from "../../../src/engine/commands/stream/xread.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { SERVED_AT_ONCE_MIN } from "../../../src/engine/state-machine/apply-listener.ts";
import { readCommandRecord } from "../../../src/engine/state-machine/command-record.ts";
import { TestCluster, type TestNode } from "./cluster.ts";
import { waitAt } from "./waiting-client.ts";

const READERS = 2 * SERVED_AT_ONCE_MIN + 1;

function readyCluster(): TestCluster {
  const cluster = new TestCluster(3, { applyRecordsPerRound: 1 });
  cluster.settle();
  const { members } = cluster.leader().replica.machine;
  cluster.runUntil("the level", () => members.level === FEATURE_LEVEL_MAX);
  return cluster;
}

function readNext({ replica }: TestNode, replies: string[], timeoutMs: number): void {
  const request = encodeRequest(["XREAD", "BLOCK", "0", "STREAMS", "s", "$"]);
  const argv = new Argv();
  readCommandRecord(request, 0, request.length, argv);
  const reply = new RespReply();
  const client = {
    database: 0,
    noTouch: false,
    replyForWrite: () => reply,
    readRefusal: () => null,
    readAnswered: () => void replies.push(reply.takePending().toString()),
    writeFailed: (text: string) => void replies.push(text),
    writeApplied: () => undefined,
  };
  replica.runBlocking(xread, argv, client, timeoutMs);
}

it("many clients blocked in XREAD are served in several portions before the next write is applied, even if their timeout passes meanwhile", () => {
  const cluster = readyCluster();
  const leader = cluster.leader();
  const replies: string[] = [];
  for (let count = 0; count < READERS; count++) readNext(leader, replies, 200);
  leader.isSendingBehind = () => replies.length > 0;
  leader.write(0, "XADD", "s", "1-1", "field", "first");
  leader.write(0, "DEL", "s");
  cluster.runUntil("the first answers", () => replies.length > 0);
  const late: string[] = [];
  readNext(leader, late, Infinity);

  const term = leader.replica.core.term();
  const elsewhere = cluster.followers()[0].write(0, "XADD", "s", "2-1", "field", "second");
  cluster.run(3 * cluster.limits.electionTimeoutMs);
  expect(replies).toHaveLength(SERVED_AT_ONCE_MIN);
  expect(elsewhere.outcome).toBe("$3\r\n2-1\r\n");
  expect(leader.replica.core.term()).toBe(term);

  leader.isSendingBehind = () => false;
  cluster.settle();
  expect(replies).toHaveLength(READERS);
  expect([...new Set(replies)]).toEqual([expect.stringMatching(/first\r\n$/)]);
  expect(late).toEqual([expect.stringMatching(/second\r\n$/)]);
});

it("many clients blocked in XREADGROUP all get NOGROUP, in several portions, when their stream expires", () => {
  const cluster = readyCluster();
  const leader = cluster.leader();
  leader.write(0, "XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
  const words = ["XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"];
  const consumers = Array.from({ length: READERS }, () => waitAt(cluster, leader, words));
  const replies = (): string[] => consumers.flatMap(({ answer }) => answer ?? []);
  leader.isSendingBehind = () => replies().length > 0;
  leader.write(0, "PEXPIRE", "s", "50");
  cluster.runUntil("the first answers", () => replies().length > 0);
  expect(replies()).toHaveLength(SERVED_AT_ONCE_MIN);
  leader.isSendingBehind = () => false;
  cluster.runUntil("all answers", () => replies().length === READERS);
  cluster.settle();
  expect(replies().filter((answer) => answer.startsWith("-NOGROUP"))).toHaveLength(READERS);
  expect(new Set(cluster.nodes.map(({ replica }) => replica.machine.stateHash())).size).toBe(1);
});

it("a client blocked in XREAD times out even if the node is busy checking other blocked readers at every timer tick", () => {
  const cluster = readyCluster();
  const leader = cluster.leader();
  const replies: string[] = [];
  for (let count = 0; count < READERS; count++) readNext(leader, [], Infinity);
  readNext(leader, replies, 100);
  // Each INCR of the watched key makes the node check all readers without serving any of them. All these writes share one log
  // entry.
  const writes = Array.from({ length: 50 }, () => leader.write(0, "INCR", "s"));
  let hasTicked = false;
  leader.onTick = () => void (hasTicked = true);
  let rounds = 0;
  // Checking the readers takes three passes of the replica's loop per write. This holds the node back so that timer ticks occur
  // only after the first pass, when the check is under way.
  leader.isSendingBehind = () => {
    if (writes[0].outcome === null) return false;
    if (rounds % 3 === 0 && !hasTicked) return true;
    hasTicked = false;
    rounds++;
    return false;
  };
  cluster.runUntil("the timeout", () => replies.length > 0);
  expect(replies).toEqual(["*-1\r\n"]);
  expect(writes.at(-1)?.outcome).toBeNull();
});
