import { vectorBytes, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { MODULE_VALUE } from "../../rdb/module-value.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import {
  BYTES_PER_ELEMENT,
  REDIS_MODULE_TYPE,
  type Exporter,
  type ValueTypeSpec,
} from "../value-type-spec.ts";
import { writeVectorSet } from "./dumped-vector-set.ts";
import { VectorSetLinker } from "./linked-vector-set.ts";

export const vectorSetType: ValueTypeSpec = {
  name: "vectorset",
  redisType: REDIS_MODULE_TYPE,
  encoding: () => "raw",
  length: ({ vectorSets }, ref) => {
    vectorSets.open(ref);
    return vectorSets.count;
  },
  sizeInScripts: vectorSetSize,
  digest: digestVectorSet,
  rdb: {
    forms: { [MODULE_VALUE]: { redis: 800 } },
    dump: dumpVectorSet,
    newExporter: newVectorSetExporter,
  },
  nouns: ["vector set", "vector sets"],
};

function vectorSetSize({ vectorSets }: KeyspaceApi, ref: EntryRef): number {
  vectorSets.open(ref);
  return vectorSets.count * (1 + vectorBytes(vectorSets) / BYTES_PER_ELEMENT);
}

function digestVectorSet({ vectorSets }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  vectorSets.open(ref);
  const all = digest.part();
  const facts = digest.part();
  facts.append(String(vectorSets.count));
  facts.append(String(vectorSets.dimensions));
  all.add(facts.bytes);
  vectorSets.begin();
  while (vectorSets.next()) {
    const { buffer, vectorStart, vectorEnd, nameStart, nameEnd } = vectorSets;
    const { attributeStart, attributeEnd } = vectorSets;
    const one = digest.part();
    one.append(buffer.subarray(vectorStart, vectorEnd));
    one.append(buffer.subarray(nameStart, nameEnd));
    if (attributeStart < attributeEnd) one.append(buffer.subarray(attributeStart, attributeEnd));
    all.add(one.bytes);
  }
  digest.add(all.bytes);
}

/** Without a graph, so only Ferrite can restore it. */
function dumpVectorSet({ vectorSets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  vectorSets.open(ref);
  writeVectorSet(vectorSets, output);
}

/** Redis needs a graph with the elements. Building it takes about a second for 2,000 of them. */
function newVectorSetExporter(): Exporter {
  const linker = new VectorSetLinker();
  return function* ({ vectorSets }, ref, output) {
    vectorSets.open(ref);
    writeVectorSet(vectorSets, output, yield* linker.link(vectorSets));
  };
}
