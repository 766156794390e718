import { beforeEach, describe, expect, it } from "vitest";
import type { RaftCoreApi } from "@ferrite/raft";
import { BatchReader, uuidBytes } from "../../../src/engine/state-machine/batch.ts";
import { EntryWriter } from "../../../src/cluster/replica/writes/entry-writer.ts";
import { LogicalClock } from "../../../src/cluster/replica/clocks/logical-clock.ts";
import { NO_POOL } from "../../../src/engine/state-machine/entry-pool.ts";
import { DEFAULT_REPLICA_LIMITS } from "../../../src/cluster/replica/options.ts";
import { Proposals } from "../../../src/cluster/replica/writes/proposals.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import type { PeerPayload } from "../../../src/cluster/replica/transport.ts";
import { SilentReply } from "../../../src/engine/resp/reply.ts";
import type { Replica } from "../../../src/cluster/replica/replica.ts";

const SELF = "00112233-4455-4677-8899-aabbccddeeff";
const OTHER = "10112233-4455-4677-8899-aabbccddeeff";
const INCARNATION = 100;

let term: number;
let leader: string | null;
/** The sequence number and term of each batch proposed on this node. */
let proposed: string[];
let forwarded: Uint8Array[];
let bytesProposed: Uint8Array[];
let proposals: Proposals;
let writer: EntryWriter;

/** A minimal fake of the state machine is enough, because these tests apply no entries and set no limit on the keyspace. */
const EMPTY_MACHINE = {
  keyspace: { blockBytes: 0, blockBytesMax: Infinity },
  appliedIndex: 0,
  members: new Map([SELF, OTHER].map((id) => [id, {}])),
} as unknown as StateMachine;

beforeEach(() => {
  term = 3;
  leader = SELF;
  proposed = [];
  forwarded = [];
  bytesProposed = [];
  proposals = new Proposals({
    nodeBytes: uuidBytes(SELF),
    incarnation: INCARNATION,
    limits: DEFAULT_REPLICA_LIMITS,
  });
  const core: Pick<RaftCoreApi, "leader" | "role" | "term" | "propose"> = {
    role: () => (leader === SELF ? "leader" : "follower"),
    leader: () => leader,
    term: () => term,
    propose: (data) => {
      const reader = new BatchReader();
      reader.open(data);
      bytesProposed.push(data);
      proposed.push(`${reader.sequence} in ${term}`);
      return { accepted: true, index: proposed.length, term };
    },
  };
  writer = new EntryWriter({
    nodeId: SELF,
    pool: NO_POOL,
    core: core as RaftCoreApi,
    clock: new LogicalClock({ nowMs: () => 1000, monotonicMs: () => 0 }),
    machine: EMPTY_MACHINE,
    service: { isDiskFull: false },
    limits: DEFAULT_REPLICA_LIMITS,
    eviction: { holds: () => false, limits: { own: 0 } },
    monotonicMs: () => 0,
    ports: {
      random: () => 0.5,
      after: () => undefined,
      transport: {
        send: (_to: string, payload: PeerPayload) => {
          if (payload.kind === "forward") forwarded.push(payload.batch);
          return true;
        },
      },
    },
  } as unknown as Replica);
});

function write(): void {
  const bytes = Buffer.from("*1\r\n$4\r\nPING\r\n");
  const client = {
    replyForWrite: () => new SilentReply(),
    writeApplied: () => undefined,
    writeFailed: () => undefined,
  };
  const from = { client, clock: { monotonicMs: () => 0 }, userId: 0, aclRevision: 0 };
  expect(proposals.submit(bytes, 0, bytes.length, from)).toBeNull();
  proposals.pump(writer.sendOwn, 0);
}

function sendAgain(): void {
  proposals.sendAllAgain();
  proposals.pump(writer.sendOwn, 0);
}

describe("the write batches of a leader's own clients", () => {
  it("are appended to the Raft log only once per term, however often they are resent", () => {
    write();
    write();
    sendAgain();
    sendAgain();
    expect(proposed).toEqual(["1 in 3", "2 in 3"]);
  });

  it("are copied and appended again in a new term", () => {
    write();
    term = 5;
    sendAgain();
    expect(proposed).toEqual(["1 in 3", "1 in 5"]);
    expect(bytesProposed[0]).not.toBe(bytesProposed[1]);
    expect(Buffer.from(bytesProposed[0]).equals(bytesProposed[1])).toBe(true);
  });

  it("are appended again in the right order if a batch was appended before its predecessor (R12)", () => {
    leader = OTHER;
    write();
    expect(forwarded).toHaveLength(1);
    // The node becomes leader, and appends the next batch before it resends the first.
    leader = SELF;
    write();
    expect(proposed).toEqual(["2 in 3"]);
    sendAgain();
    expect(proposed).toEqual(["2 in 3", "1 in 3"]);
    // Simulates that the state machine skips batch 2, because it precedes batch 1 in the log. Both batches must then be appended
    // again.
    proposals.misplaced();
    proposals.pump(writer.sendOwn, 0);
    expect(proposed.slice(2)).toEqual(["1 in 3", "2 in 3"]);
  });
});
