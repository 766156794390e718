import type { LoadKind } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import type { PeerName } from "../peers/peer-set.ts";
import { costOf } from "../scale/server-cost.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

interface WriteLoad {
  readonly kind: LoadKind;
  readonly connections: number;
  readonly pipeline: number;
  readonly transaction?: boolean;
  /** An index into the peer's ports; 0 is the leader. */
  readonly port: number;
  /** The default comes from the benchmark's settings. */
  readonly valueBytes?: number;
}

/** A load of writes on one port of a peer. */
export function writeSide(label: string, peer: PeerName, load: WriteLoad): Side {
  return {
    label,
    peer,
    measure: async (round: Round): Promise<Measurement> => {
      const { ports } = await round.peers.get(peer);
      const { warmupMs, durationMs, keyCount, valueBytes } = round.settings;
      const result = await runLoad({
        kind: load.kind,
        ports: [ports[load.port]],
        connections: load.connections,
        pipeline: load.pipeline,
        transaction: load.transaction ?? false,
        keyCount,
        valueBytes: load.valueBytes ?? valueBytes,
        warmupMs,
        durationMs,
        seed: round.number + 1,
      });
      const { operationsPerSecond, latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad } =
        result;
      return {
        value: operationsPerSecond,
        details: { latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad },
      };
    },
  };
}

function againstRedis(
  peer: PeerName,
  id: string,
  connections: number,
  pipeline: number,
  bars: { readonly floor: number; readonly goal: number },
): Row {
  const pipelined = pipeline > 1 ? `, pipeline ${pipeline}` : "";
  const load = { connections, pipeline, port: 0 };
  return {
    id,
    title: `SET, ${connections} client${connections > 1 ? "s" : ""}${pipelined}`,
    unit: "op/s",
    ours: writeSide(peer, peer, { kind: "set", ...load }),
    theirs: writeSide("redis, AOF always, SET + WAIT 1", "replicatedRedis", {
      kind: "setWait",
      ...load,
    }),
    ...bars,
    moreIsBetter: true,
    once: false,
  };
}

const transactions: Row = {
  id: "multi",
  title: "MULTI, five SETs, EXEC, 50 clients",
  unit: "op/s",
  ours: writeSide("ferrite", "ferrite", {
    kind: "set",
    connections: 50,
    pipeline: 5,
    transaction: true,
    port: 0,
  }),
  theirs: writeSide("redis, AOF always, with WAIT 1", "replicatedRedis", {
    kind: "setWait",
    connections: 50,
    pipeline: 5,
    transaction: true,
    port: 0,
  }),
  floor: 1.25,
  goal: 1.7,
  moreIsBetter: true,
  once: false,
};

function againstEtcd(
  id: string,
  connections: number,
  bars: { readonly floor: number; readonly goal: number },
): Row {
  const load = { connections, pipeline: 1, port: 0 };
  return {
    id,
    title: `SET, ${connections} clients`,
    unit: "op/s",
    ours: writeSide("ferrite", "ferrite", { kind: "set", ...load }),
    theirs: writeSide("etcd put", "etcd", { kind: "etcdPut", ...load }),
    ...bars,
    moreIsBetter: true,
    once: false,
  };
}

const throughFollower = (peer: PeerName): Row => ({
  id: "set-follower",
  title: "SET through a follower, 50 clients",
  unit: "op/s",
  ours: writeSide("follower", peer, { kind: "set", connections: 50, pipeline: 1, port: 1 }),
  theirs: writeSide("leader", peer, { kind: "set", connections: 50, pipeline: 1, port: 0 }),
  floor: 0.75,
  goal: 0.95,
  moreIsBetter: true,
  once: false,
});

const oneClientAtFollower = (peer: PeerName): Row => ({
  ...againstRedis(peer, "set-1-follower", 1, 1, { floor: 0.5, goal: 0.85 }),
  title: "SET through a follower, 1 client",
  ours: writeSide(peer, peer, { kind: "set", connections: 1, pipeline: 1, port: 1 }),
});

/** The CPU time of all three servers per SET. */
function cpuTimeRow(id: string, pipeline: number, bars: Pick<Row, "floor" | "goal">): Row {
  const side = (label: string, peer: PeerName, kind: LoadKind): Side => ({
    label,
    peer,
    measure: async (round) => {
      const { warmupMs, durationMs, keyCount, valueBytes } = round.settings;
      const sizes = { warmupMs, durationMs, keyCount, valueBytes };
      const job = { kind, connections: 50, pipeline, seed: round.number + 1, ...sizes };
      const { requestUs, load } = await costOf(await round.peers.get(peer), job);
      return { value: requestUs, details: { operationsPerSecond: load.operationsPerSecond } };
    },
  });
  return {
    id,
    title: `CPU time per SET, 50 clients${pipeline > 1 ? `, pipeline ${pipeline}` : ""}`,
    unit: "µs",
    ours: side("ferrite", "ferrite", "set"),
    theirs: side("redis, AOF always, SET + WAIT 1", "replicatedRedis", "setWait"),
    ...bars,
    moreIsBetter: false,
    once: false,
  };
}

export const setRowsOf = (peer: PeerName): readonly Row[] => [
  throughFollower(peer),
  againstRedis(peer, "set-1", 1, 1, { floor: 0.63, goal: 1 }),
  oneClientAtFollower(peer),
  againstRedis(peer, "set-50", 50, 1, { floor: 1.25, goal: 1.59 }),
  againstRedis(peer, "set-200", 200, 1, { floor: 1.25, goal: 1.43 }),
  againstRedis(peer, "set-50-p16", 50, 16, { floor: 1.25, goal: 1.6 }),
];

/** Grouped by the compared system, so that each is started once. */
export const writeRows: readonly Row[] = [
  ...setRowsOf("ferrite"),
  cpuTimeRow("set-50-cpu", 1, { floor: 1.25, goal: 0.9 }),
  cpuTimeRow("set-50-p16-cpu", 16, { floor: 1.25, goal: 0.9 }),
  transactions,
  againstEtcd("set-etcd-50", 50, { floor: 4, goal: 7 }),
  againstEtcd("set-etcd-200", 200, { floor: 5, goal: 8 }),
];
