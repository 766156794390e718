import type { PeerName } from "../peers/peer-set.ts";
import type { Row, Side } from "./row.ts";
import { writeSide } from "./write-rows.ts";

const VALUE_BYTES = 100 * 1024;
/** The dataset has 100 MB, or 5 MB in a quick run. */
const KEY_COUNT = 1000;
const QUICK_KEY_COUNT = 50;

function largeSide(label: string, peer: PeerName, kind: "set" | "setWait"): Side {
  const load = { kind, connections: 10, pipeline: 1, port: 0, valueBytes: VALUE_BYTES };
  const side = writeSide(label, peer, load);
  return {
    ...side,
    measure: (round) => {
      const keyCount = round.settings.conclusive ? KEY_COUNT : QUICK_KEY_COUNT;
      return side.measure({ ...round, settings: { ...round.settings, keyCount } });
    },
  };
}

export const largeValueRows: readonly Row[] = [
  {
    id: "set-100kb",
    title: "SET of 100 KiB, 10 clients",
    unit: "op/s",
    ours: largeSide("ferrite", "ferrite", "set"),
    theirs: largeSide("redis, AOF always, SET + WAIT 1", "replicatedRedis", "setWait"),
    floor: 0.8,
    goal: 1.1,
    moreIsBetter: true,
    once: false,
  },
];
