/**
 * Tests long queues of blocked clients from three nodes: the order in which the clients are served, and how many key lookups that
 * takes.
 */
import { createHash } from "node:crypto";
import { EntryKind } from "@ferrite/raft";
import { expect, it, vi } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import {
  SERVED_AT_ONCE_MIN,
  type ApplyListener,
} from "../../../src/engine/state-machine/apply-listener.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
} from "../../../src/engine/state-machine/batch.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import type { Waiter } from "../../../src/engine/state-machine/waiting-clients.ts";
import { encodeCancel, encodeClaim } from "../../../src/engine/state-machine/waiting-service.ts";
import { mixedNumber } from "../../../src/engine/vectors/mixed-number.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import { LEVEL_0_1 } from "../../../src/engine/feature-level.ts";

const commands = createCommandTable();
const NODES = ["a", "b", "c"].map((name) => name.repeat(16));
const CREATE = "XGROUP CREATE s g $ MKSTREAM";

class WaitQueues {
  readonly machine: StateMachine = new StateMachine({
    commands,
    sha1,
    access: accessPorts(commands),
    hashSeed: 1,
    configuration: { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] },
    members: [],
  });
  /** The IDs of the blocked clients that have been served, in order. */
  readonly served: number[] = [];
  readonly offered: number[] = [];
  timeMs = 1000;

  constructor() {
    this.machine.members.raise(LEVEL_0_1, "1.2.3");
  }

  of(node: string): readonly Waiter[] {
    return [...this.machine.waiting.clients.all()].filter((waiter) => waiter.node === node);
  }

  /**
   * Applies client commands (strings) and internal records (buffers) as one log entry, pausing wherever possible. Returns the
   * number of pauses.
   */
  apply(node: string, records: readonly (string | Buffer)[]): number {
    const { machine, timeMs } = this;
    const builder = new BatchBuilder(BatchKind.Commands);
    for (const record of records) {
      const bytes = typeof record === "string" ? encodeRequest(record.split(" ")) : record;
      builder.add(bytes, 0, bytes.length, bytes === record ? NODE_ACTOR_ID : 0);
    }
    const sequence = machine.sessions.sequenceOf(node, 1) + 1;
    const nodeBytes = Buffer.from(node);
    const data = builder.seal({ nodeBytes, incarnation: 1, sequence, aclRevision: 0 });
    stamp(data, { timeMs, seed: 1 });
    const entry = { index: machine.appliedIndex + 1, term: 1, kind: EntryKind.Normal, data };
    const listener: ApplyListener = {
      batch: () => null,
      commandThrew: (name) => expect.unreachable(name),
      expired: () => undefined,
      usersChanged: () => undefined,
      membersChanged: () => undefined,
      waiting: {
        beginAnswer: () => null,
        endAnswer: ({ id }) => void this.served.push(id),
        offered: ({ id }) => void this.offered.push(id),
        dropped: () => undefined,
      },
    };
    let pauses = -1;
    for (; machine.appliedIndex < entry.index; pauses++) {
      machine.apply(entry, listener, { isOver: () => true });
      expect(machine.keyspace.database).toBe(0);
    }
    return pauses;
  }
}

it.each([
  ["BLPOP l 0", "RPUSH l x"],
  ["BZPOPMIN z 0", "ZADD z 0 #"],
  ["XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS s >", "XADD s * f v"],
])(
  "a burst of writes for many clients blocked in %s takes only a few key lookups per client",
  (take, give) => {
    const ids = Array.from({ length: 300 }, (_, at) => at + 1);
    const queues = new WaitQueues();
    queues.apply(NODES[0], [CREATE]);
    for (const id of ids) queues.apply(NODES[id % 3], [take]);
    const lookups = vi.spyOn(queues.machine.keyspace, "find");
    queues.apply(
      NODES[0],
      ids.map((id) => give.replace("#", `${id}`)),
    );
    expect(queues.offered).toEqual(ids.filter((id) => id % 3 !== 0));
    for (const node of NODES.slice(1)) {
      queues.apply(
        node,
        queues.of(node).map((waiter) => encodeClaim(waiter, 0)),
      );
    }
    expect(queues.served).toEqual(ids);
    expect(lookups.mock.calls.length).toBeLessThan(20 * ids.length);
  },
);

it("a burst of writes for many consumer groups of one stream takes only a few key lookups per group", () => {
  const ids = Array.from({ length: 200 }, (_, at) => at + 1);
  const queues = new WaitQueues();
  const takes = ids.map((id) => `XREADGROUP GROUP ${id} c COUNT 1 BLOCK 0 STREAMS s >`);
  queues.apply(
    NODES[0],
    ids.map((id) => `XGROUP CREATE s ${id} $ MKSTREAM`),
  );
  const lookups = vi.spyOn(queues.machine.keyspace, "find");
  queues.apply(NODES[1], takes);
  queues.apply(
    NODES[0],
    ids.map(() => "XADD s * f v"),
  );
  queues.apply(
    NODES[1],
    queues.of(NODES[1]).map((waiter) => encodeClaim(waiter, 0)),
  );
  expect(queues.served).toEqual(ids);
  expect(lookups.mock.calls.length).toBeLessThan(20 * ids.length);
});

it("many clients that one command wakes are served in several time slices, before the next command", () => {
  const ids = Array.from({ length: 2 * SERVED_AT_ONCE_MIN + 1 }, (_, at) => at + 1);
  for (const behind of [[], ["DEL l"]]) {
    const queues = new WaitQueues();
    queues.apply(
      NODES[0],
      ids.map(() => "BLPOP l 0"),
    );
    expect(queues.apply(NODES[0], [`RPUSH l ${ids.join(" ")}`, ...behind])).toBe(2);
    expect(queues.served).toEqual(ids);
  }
});

const MIXED = [
  "BLPOP l m l 0",
  "BLMOVE m l LEFT LEFT 0",
  "BLMPOP 0 1 l LEFT COUNT 2",
  "BZPOPMIN m 0",
  "RPUSH l x x",
  "RPUSH m x",
  "LPOP l 2",
  "ZADD m 1 x 2 y",
  ...[1, 1, 2, 0].map((count) => `XREADGROUP GROUP g c COUNT ${count} BLOCK 0 STREAMS s >`),
  ...Array<string>(8).fill("XADD s * f v"),
  "XREADGROUP GROUP g c COUNT 2 STREAMS s >",
  "XTRIM s MAXLEN 3",
  CREATE,
  "XGROUP CREATE s h 0 MKSTREAM",
  "XREADGROUP GROUP h c BLOCK 0 STREAMS s >",
  "XREADGROUP GROUP h c COUNT 5 BLOCK 0 STREAMS s >",
];
const RARE_COMMANDS = [
  "DEL s l m",
  "XGROUP SETID s g 0",
  "XGROUP SETID s h 0",
  "XGROUP SETID s h $",
  "XGROUP DESTROY s h",
  "COPY s t REPLACE",
  "RENAME t s",
  "SWAPDB 0 1",
  "PEXPIRE s 50",
];

// The expected hash comes from the version with feature level 7. Any change to how blocked clients are served changes the
// replicated state, so it needs a new feature level.
it("a random workload of blocking commands serves and notifies the same clients, and leaves the same wait queues, as at feature level 7", () => {
  let draws = 0;
  const draw = (count: number): number => mixedNumber(++draws) % count;
  const queues = new WaitQueues();
  const hash = createHash("sha256");
  for (let entry = 1; entry <= 3000; entry++) {
    const node = NODES[draw(3)];
    const own = queues.of(node);
    const records = Array.from({ length: 1 + draw(30) }, () => {
      if (draw(60) === 0) return RARE_COMMANDS[draw(RARE_COMMANDS.length)];
      if (own.length === 0 || draw(6) > 0) return MIXED[draw(MIXED.length)];
      const waiter = own[draw(own.length)];
      return draw(2) === 0 ? encodeCancel(waiter.id) : encodeClaim(waiter, 0);
    });
    queues.timeMs += draw(80);
    queues.apply(node, records);
    const offered = [...new Set(queues.offered.splice(0))];
    hash.update(JSON.stringify([offered, queues.machine.waiting.clients.record()]));
  }
  expect(queues.served.length).toBeGreaterThan(5000);
  expect(hash.update(queues.served.join()).digest("hex").slice(0, 16)).toBe("82d34170347a0373");
});
