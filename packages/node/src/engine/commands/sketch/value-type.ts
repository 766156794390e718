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
