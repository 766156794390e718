/** Pooled entry buffers that are released while one of their holders still needs them. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const POOL = "packages/node/src/engine/state-machine/entry-pool.ts";
const WRITES = "packages/node/src/cluster/replica/writes";

export const entryBuffers: readonly Mutation[] = [
  {
    id: "pool-apply",
    bugs: [],
    title: "An entry's buffer is released when it is committed, before it is applied",
    source: POOL,
    patches: [
      {
        file: "packages/node/src/cluster/replica/rounds/rounds.ts",
        find: "    applied.push(ready.committed);\n",
        replace:
          "    applied.push(ready.committed);\n    for (const { data } of ready.committed) this.replica.pool.release(data);\n",
      },
    ],
    hunts: [inFaults(5)],
  },
  {
    id: "pool-disk",
    bugs: [],
    title: "Raft releases an entry that the log writer has not written yet",
    source: POOL,
    patches: [
      {
        file: "packages/raft/src/core.ts",
        find: "log.takeReleased(durability.durableIndex)",
        replace: "log.takeReleased(Infinity)",
      },
    ],
    hunts: [inScenario("slow-holders", 5)],
  },
  {
    id: "pool-forward",
    bugs: [],
    title: "A proposal releases its buffer when it is sent, although it may be sent again",
    source: POOL,
    patches: [
      {
        file: `${WRITES}/proposals.ts`,
        find: "      batch.attempts++;\n",
        replace: "      batch.attempts++;\n      this.#pool.release(batch.bytes);\n",
      },
    ],
    hunts: [inScenario("sent-twice", 5)],
  },
  {
    id: "pool-frame",
    bugs: [],
    title: "The entries of one frame share a single reference",
    source: POOL,
    patches: [{ file: POOL, find: "this.#countOf(batch) + 1", replace: "1" }],
    hunts: [inScenario("slow-holders", 5), inFaults(20)],
  },
  {
    id: "pool-log",
    bugs: [],
    title: "The leader's log shares the reference of the proposal",
    source: POOL,
    patches: [
      {
        file: `${WRITES}/entry-writer.ts`,
        find: "      this.replica.pool.retain(bytes);\n",
        replace: "",
      },
    ],
    hunts: [inScenario("slow-holders", 5)],
  },
  {
    id: "pool-socket",
    bugs: [],
    title: "A socket write does not count its reference to an entry",
    source: POOL,
    patches: [
      {
        file: "packages/node/src/cluster/transport/codec/frame-writer.ts",
        find: "this.#pool.retain(data)",
        replace: "this.#pool.isPooled(data)",
      },
    ],
    hunts: [inScenario("slow-holders", 5)],
  },
];
