/** The latency of RESTORE for a large collection. Both servers get the payload from Redis's DUMP. */
import { Redis } from "ioredis";
import type { PeerName, PeerSet } from "../peers/peer-set.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const ELEMENTS = 300_000;
const QUICK_ELEMENTS = 3000;

const LIST = "for n = 1, ARGV[1] do redis.call('RPUSH', KEYS[1], 'element:' .. n) end";
const STREAM = "for n = 1, ARGV[1] do redis.call('XADD', KEYS[1], '*', 'field', 'value:' .. n) end";
/** A stream with pending entries: three consumers read in turn, and acknowledge nothing. */
const PENDING = `${STREAM}
  redis.call('XGROUP', 'CREATE', KEYS[1], 'group', 0)
  for n = 1, 30 do
    redis.call('XREADGROUP', 'GROUP', 'group', n % 3, 'COUNT', ARGV[1] / 30, 'STREAMS', KEYS[1], '>')
  end`;

async function withClient<Result>(
  peers: PeerSet,
  name: PeerName,
  work: (client: Redis) => Promise<Result>,
): Promise<Result> {
  const { ports } = await peers.get(name);
  const client = new Redis({ host: "127.0.0.1", port: ports[0], retryStrategy: () => null });
  try {
    return await work(client);
  } finally {
    client.disconnect();
  }
}

function restoreRow(id: string, title: string, script: string): Row {
  let dumped: Promise<Buffer> | null = null;
  const dump = ({ peers, settings }: Round): Promise<Buffer> =>
    withClient(peers, "memoryRedis", async (client) => {
      await client.eval(script, 1, id, settings.conclusive ? ELEMENTS : QUICK_ELEMENTS);
      const payload = await client.dumpBuffer(id);
      await client.del(id);
      return payload;
    });
  const side = (label: string, peer: PeerName): Side => ({
    label,
    peer,
    measure: async (round: Round): Promise<Measurement> => {
      const payload = await (dumped ??= dump(round));
      return withClient(round.peers, peer, async (client) => {
        await client.ping();
        const sinceMs = performance.now();
        await client.restore(id, 0, payload);
        const value = performance.now() - sinceMs;
        await client.del(id);
        return { value, details: { payloadBytes: payload.length } };
      });
    },
  });
  return {
    id,
    title: `RESTORE of a large ${title}`,
    unit: "ms",
    ours: side("ferrite, 1 node", "singleFerrite"),
    theirs: side("redis, no persistence", "memoryRedis"),
    floor: 4,
    goal: 4,
    moreIsBetter: false,
    once: false,
  };
}

export const restoreRows: readonly Row[] = [
  restoreRow("restore-list", "list", LIST),
  restoreRow("restore-stream", "stream", STREAM),
  restoreRow("restore-pending", "stream, all entries pending", PENDING),
];
