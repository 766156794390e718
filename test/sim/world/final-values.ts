/** Reads the final values of the clients' keys from one node, after all nodes have converged. */
import type { FinalValues } from "../oracle/check-record.ts";
import { COUNTERS } from "./counted-keys.ts";
import { GROWING_KEYS, itemsOf, textOf } from "./growing-keys.ts";
import { askNode } from "./node-reader.ts";
import { REGISTER_KEYS, SET_KEY, tokensOn } from "./sim-client.ts";
import type { SimNode } from "./sim-node.ts";

export function finalValues(node: SimNode, atMs: number): FinalValues {
  return {
    atMs,
    lists: new Map([...GROWING_KEYS.keys()].map((key) => [key, tokensOn(node, key)])),
    registers: new Map(REGISTER_KEYS.map((key) => [key, node.valueFrom(key, 0) || null])),
    counters: new Map(
      [...COUNTERS].map(([key, { read }]) => [key, Number(textOf(askNode(node, read)))]),
    ),
    sets: new Map([[SET_KEY, itemsOf(askNode(node, ["SMEMBERS", SET_KEY])).map(textOf)]]),
  };
}
