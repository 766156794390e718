import { PLAIN_BYTES, REDIS_MODULE_TYPE, type ValueTypeSpec } from "../value-type-spec.ts";

export const jsonType: ValueTypeSpec = {
  name: "ReJSON-RL",
  redisType: REDIS_MODULE_TYPE,
  encoding: () => "raw",
  ...PLAIN_BYTES,
  rdb: null,
  nouns: ["JSON document", "JSON documents"],
};
