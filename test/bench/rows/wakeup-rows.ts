/** The latency from a push to the reply of a blocked client. */
import { measureWakeup, type WakeupJob } from "../load/wakeup.ts";
import type { PeerName } from "../peers/peer-set.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const PAIRS = 10;

type Part = "p50Ms" | "p99Ms";

interface Handover {
  readonly id: string;
  readonly title: string;
  readonly kind: WakeupJob["kind"];
  /** Indexes into the peer's ports; 0 is the leader. */
  readonly from: number;
  readonly to: number;
}

function side(
  label: string,
  peer: PeerName,
  part: Part,
  { kind, from, to }: Pick<Handover, "kind" | "from" | "to">,
): Side {
  return {
    label,
    peer,
    measure: async (round: Round): Promise<Measurement> => {
      const { ports } = await round.peers.get(peer);
      const { warmupMs, durationMs } = round.settings;
      const result = await measureWakeup({
        kind,
        pairs: PAIRS,
        fromPort: ports[from],
        toPort: ports[to],
        awaitsReplica: peer === "replicatedRedis",
        warmupMs,
        durationMs,
      });
      return { value: result[part], details: { ...result } };
    },
  };
}

function rows(handover: Handover, peer: PeerName = "ferrite"): readonly Row[] {
  return (["p50Ms", "p99Ms"] as const).map((part) => {
    const name = part.slice(0, 3);
    return {
      id: `${handover.id}-${name}`,
      title: `${handover.title}, ${PAIRS} pairs, ${name}`,
      unit: "ms",
      ours: side(peer, peer, part, handover),
      theirs: side("redis, AOF always, and WAIT 1", "replicatedRedis", part, {
        ...handover,
        from: 0,
        to: 0,
      }),
      floor: 1,
      goal: 0.8,
      moreIsBetter: false,
      once: false,
    };
  });
}

export function blpopRowsOf(peer: PeerName): readonly Row[] {
  const title = "LPUSH to BLPOP at one node";
  return rows({ id: "blpop", title, kind: "list", from: 0, to: 0 }, peer);
}

export const wakeupRows: readonly Row[] = [
  ...blpopRowsOf("ferrite"),
  ...rows({ id: "blpop-across", title: "LPUSH to BLPOP at two", kind: "list", from: 1, to: 2 }),
  ...rows({ id: "xreadgroup", title: "XADD to XREADGROUP BLOCK", kind: "stream", from: 0, to: 0 }),
];
