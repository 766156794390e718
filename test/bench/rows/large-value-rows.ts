import type { PeerName } from "../peers/peer-set.ts";
import type { Row, Side } from "./row.ts";
import { writeSide } from "./write-rows.ts";

const DATASET_KIB = 100_000;
const QUICK_DATASET_KIB = 5000;

function largeRow(id: string, valueKib: number): Row {
  const largeSide = (label: string, peer: PeerName, kind: "set" | "setWait"): Side => {
    const load = { kind, connections: 10, pipeline: 1, port: 0, valueBytes: valueKib * 1024 };
    const side = writeSide(label, peer, load);
    return {
      ...side,
      measure: (round) => {
        const keyCount = (round.settings.conclusive ? DATASET_KIB : QUICK_DATASET_KIB) / valueKib;
        return side.measure({ ...round, settings: { ...round.settings, keyCount } });
      },
    };
  };
  return {
    id,
    title: `SET of ${valueKib} KiB, 10 clients`,
    unit: "op/s",
    ours: largeSide("ferrite", "ferrite", "set"),
    theirs: largeSide("redis, AOF always, SET + WAIT 1", "replicatedRedis", "setWait"),
    floor: 0.8,
    goal: 1.1,
    moreIsBetter: true,
    once: false,
  };
}

export const largeValueRows: readonly Row[] = [
  largeRow("set-100kb", 100),
  largeRow("set-1mb", 1000),
];
