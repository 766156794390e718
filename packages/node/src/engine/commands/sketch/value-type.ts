import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import { writeSketch } from "../../rdb/module-values.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";
import { PLAIN_BYTES, REDIS_MODULE_TYPE, type ValueTypeSpec } from "../value-type-spec.ts";

/** The declaration of a probabilistic structure. Its bytes are Ferrite's own, so Redis could not read them. */
export function sketchType(name: string, nouns: ValueTypeSpec["nouns"]): ValueTypeSpec {
  return {
    name,
    redisType: REDIS_MODULE_TYPE,
    encoding: () => "raw",
    ...PLAIN_BYTES,
    rdb: null,
    nouns,
  };
}

/** Writes the type byte and the value of a probabilistic structure, for another Ferrite. */
export function dumpSketch(keyspace: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const start = keyspace.valueStart(ref);
  const bytes = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
  writeSketch(keyspace.type(ref), bytes, output);
}
