import { EntryKind } from "@ferrite/raft";
import { expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { emptyState, loadState, replay } from "../../../src/app/backup/loaded-state.ts";
import { LEVEL_0_1 } from "../../../src/engine/feature-level.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import {
  BatchBuilder,
  BatchKind,
  NO_ORIGIN,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { request } from "../../server/redis/support/raw-client.ts";

const OLD_CLUSTER = "0f8fad5b-d9cb-469f-a165-70867728950e";
const NEW_CLUSTER = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };
const TIME_MS = 1000;

function raise(machine: StateMachine): void {
  const builder = new BatchBuilder(BatchKind.Raise);
  const record = encodeInternalWrite(InternalWrite.RaiseLevel, [`${LEVEL_0_1}`, "1.2.3"]);
  builder.add(record, 0, record.length, NODE_ACTOR_ID);
  const data = builder.seal(NO_ORIGIN);
  stamp(data, { timeMs: TIME_MS, seed: 0 });
  replay(
    machine,
    [{ index: machine.appliedIndex + 1, term: 1, kind: EntryKind.Normal, data }],
    expect.unreachable,
  );
}

/** Applies a write command to the state machine as one log entry, and returns the reply. */
function run(machine: StateMachine, ...words: readonly string[]): string {
  const builder = new BatchBuilder(BatchKind.Commands);
  const bytes = Buffer.from(request(...words));
  builder.add(bytes, 0, bytes.length, 0);
  const index = machine.appliedIndex + 1;
  // Each write claims to come from a new run (incarnation) of the node, so that sequence number 1 is never taken for a duplicate.
  const data = builder.seal({ nodeBytes: NODE, incarnation: index, sequence: 1, aclRevision: 0 });
  stamp(data, { timeMs: TIME_MS, seed: index });
  const reply = new RespReply();
  machine.apply(
    { index, term: 1, kind: EntryKind.Normal, data },
    {
      batch: () => [
        {
          replyForWrite: () => reply,
          writeApplied: () => undefined,
          writeFailed: (text) => expect.fail(text),
        },
      ],
      commandThrew: (name, error) => {
        throw new Error(`${name} threw`, { cause: error });
      },
      expired: () => undefined,
      usersChanged: () => undefined,
      membersChanged: () => undefined,
    },
  );
  return reply.takePending().toString();
}

it("the members of large sets, hashes and sorted sets can still be looked up after a snapshot is loaded into a cluster with a different ID", async () => {
  const members = Array.from({ length: 1000 }, (_, at) => `member ${at}`);
  const source = emptyState(OLD_CLUSTER, CONFIGURATION);
  raise(source);
  run(source, "SADD", "set", ...members);
  run(source, "HSET", "hash", ...members.flatMap((member) => [member, "value"]));
  run(source, "HPEXPIRE", "hash", "5000", "FIELDS", "1000", ...members);
  run(source, "ZADD", "sorted", ...members.flatMap((member, at) => [`${at}`, member]));

  const bytes = Buffer.concat([encodeHeader(source.header()), snapshotOf(source.keyspace)]);
  const copy = emptyState(NEW_CLUSTER, CONFIGURATION);
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.resolve(bytes);
  };
  const { appliedIndex: index } = source;
  await loadState(copy, { index, term: 1, configuration: CONFIGURATION }, pieces());

  expect(run(copy, "HPERSIST", "hash", "FIELDS", "1000", ...members)).toBe(
    `*1000\r\n${":1\r\n".repeat(1000)}`,
  );
  for (const [command, key] of [
    ["SREM", "set"],
    ["HDEL", "hash"],
    ["ZREM", "sorted"],
  ]) {
    expect(run(copy, command, key, ...members)).toBe(":1000\r\n");
  }
});
