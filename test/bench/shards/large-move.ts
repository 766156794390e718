/** Moves a large list and a large string to another shard while clients write to both and to other keys. */
import { Cluster } from "ioredis";
import { slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { pause } from "../../e2e/harness/cluster.ts";
import type { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { BenchError } from "../errors.ts";

/** The hash tag {b} puts both keys into a slot of the first shard. */
const LIST = "{b}list";
const STRING = "{b}string";
const ELEMENTS_AT_ONCE = 20_000;
const PIECE_BYTES = 1_000_000;
const OTHER_CLIENTS = 8;
const MOVE_MS_MAX = 600_000;

export interface LargeMove {
  /** Counted in all shards, from the start of the load until the source has deleted its copy. */
  readonly elections: number;
  readonly moveMs: number;
  readonly requests: number;
  /** The slowest request for the two moving values, which wait during the pause, and the slowest for other slots. */
  readonly slowestMovingMs: number;
  readonly slowestOtherMs: number;
}

const elementOf = (index: number): string => `element:${index}`;
const pieceOf = (index: number, version: number): string =>
  `${version}.`.padEnd(12, "v") + `${index}.`.repeat(PIECE_BYTES / 2).slice(0, PIECE_BYTES - 12);

async function termsOf({ shards }: ShardedCluster): Promise<number> {
  const terms = await Promise.all(
    shards.map(async (shard) => Number((await shard.status(await shard.leader())).get("term"))),
  );
  return terms.reduce((sum, term) => sum + term);
}

/** The cluster has two shards. Rejects if a request fails or a value differs afterwards. */
export async function moveLargeValues(
  cluster: ShardedCluster,
  { elements, stringMb }: { readonly elements: number; readonly stringMb: number },
): Promise<LargeMove> {
  const client = new Cluster(cluster.nodes.map(({ host, port }) => ({ host, port })));
  try {
    for (let from = 0; from < elements; from += ELEMENTS_AT_ONCE) {
      const length = Math.min(ELEMENTS_AT_ONCE, elements - from);
      await client.rpush(LIST, ...Array.from({ length }, (_, at) => elementOf(from + at)));
    }
    for (let index = stringMb - 1; index >= 0; index--) {
      await client.setrange(STRING, index * PIECE_BYTES, pieceOf(index, 0));
    }
    const termsBefore = await termsOf(cluster);
    const versions = new Uint32Array(stringMb);
    const state = { isRunning: true, requests: 0, popped: 0 };
    /** Returns the duration of its slowest step. */
    const repeat = async (step: (count: number) => Promise<unknown>): Promise<number> => {
      let slowestMs = 0;
      for (let count = 0; state.isRunning; count++, state.requests++) {
        const startMs = performance.now();
        await step(count);
        slowestMs = Math.max(slowestMs, performance.now() - startMs);
      }
      return slowestMs;
    };
    const load = Promise.all([
      repeat(async (count) => {
        if (count % 2 === 0) return client.rpush(LIST, elementOf(elements + count / 2));
        if ((await client.lpop(LIST)) === elementOf(state.popped++)) return null;
        throw new BenchError("the queue is out of order");
      }),
      repeat((count) => {
        const index = count % stringMb;
        return client.setrange(STRING, index * PIECE_BYTES, `${++versions[index]}.`);
      }),
      ...Array.from({ length: OTHER_CLIENTS }, (_, own) =>
        repeat((count) => client.set(`key:${own}:${count % 100}`, count)),
      ),
    ]);
    const moveMs = await Promise.race([move(cluster), load.then(() => 0)]).finally(
      () => (state.isRunning = false),
    );
    const [queueMs, stringMs, ...otherMs] = await load;
    const elections = (await termsOf(cluster)) - termsBefore;
    await verify(client, state.popped, elements, versions);
    return {
      elections,
      moveMs,
      requests: state.requests,
      slowestMovingMs: Math.max(queueMs, stringMs),
      slowestOtherMs: Math.max(...otherMs),
    };
  } finally {
    client.disconnect();
  }
}

/** Returns how long it took until the target owned the slot, after the source has deleted its copy. */
async function move(cluster: ShardedCluster): Promise<number> {
  const slot = String(slotOf(Buffer.from(LIST)));
  const target = (await cluster.shards[1].call(0, "CLUSTER", "MYID")) as string;
  const startMs = performance.now();
  const reply = await cluster.call(
    "CLUSTER",
    "MIGRATESLOTS",
    "SLOTSRANGE",
    slot,
    slot,
    "NODE",
    target,
  );
  if (reply !== "OK") throw new BenchError(`the move was refused: ${JSON.stringify(reply)}`);
  while ((await cluster.ownerOf(LIST)) !== 1) {
    const { failure } = (await cluster.list())!;
    if (failure !== null) throw new BenchError(`the move has stopped: ${failure}`);
    if (performance.now() - startMs > MOVE_MS_MAX) throw new BenchError("the move does not end");
    await pause(200);
  }
  const moveMs = performance.now() - startMs;
  await cluster.settled();
  return moveMs;
}

async function verify(
  client: Cluster,
  popped: number,
  elements: number,
  versions: Uint32Array,
): Promise<void> {
  // The last step may have been a push.
  const length = await client.llen(LIST);
  if (length !== elements && length !== elements + 1) throw new BenchError("elements are lost");
  for (let from = 0; from < length; from += ELEMENTS_AT_ONCE) {
    const found = await client.lrange(LIST, from, from + ELEMENTS_AT_ONCE - 1);
    if (found.some((element, at) => element !== elementOf(popped + from + at))) {
      throw new BenchError("the list differs");
    }
  }
  for (const [index, version] of versions.entries()) {
    const found = await client.getrange(STRING, index * PIECE_BYTES, (index + 1) * PIECE_BYTES - 1);
    if (found !== pieceOf(index, version)) throw new BenchError("the string differs");
  }
}
