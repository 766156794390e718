import type { ByteRange } from "@ferrite/storage";
import { JsonError, parseJson, printJson } from "../../json/index.ts";
import { RdbValueError } from "../../rdb/value-input.ts";
import { writeJson, MODULE_VALUE } from "../../rdb/module-values.ts";
import type { WriteContext } from "../command.ts";
import { PLAIN_BYTES, REDIS_MODULE_TYPE, type ValueTypeSpec } from "../value-type-spec.ts";
import { Meter, storedText, storeText } from "./stored-document.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";

export const jsonType: ValueTypeSpec = {
  name: "ReJSON-RL",
  redisType: REDIS_MODULE_TYPE,
  encoding: () => "raw",
  ...PLAIN_BYTES,
  rdb: {
    forms: { [MODULE_VALUE]: { redis: 800, valkey: 800 } },
    dump: (keyspace, ref, output) => writeJson(storedText(keyspace, ref), output),
    newExporter: null,
  },
  nouns: ["JSON document", "JSON documents"],
};

/** Stores the text of a RESTORE payload, validated and in compact form. @throws RdbValueError */
export function restoreJson(
  context: Pick<WriteContext, "keyspace" | "nowMs" | "featureLevel" | "budget">,
  key: ByteRange,
  text: Buffer,
): void {
  if (!hasRedis8Options(context.featureLevel)) throw new RdbValueError("its type is not known");
  const meter = new Meter(context.budget);
  let compact: Buffer;
  try {
    compact = printJson(parseJson(text, meter.charge), meter.charge);
  } catch (error) {
    throw error instanceof JsonError ? new RdbValueError(error.message) : error;
  }
  meter.charge(0, compact.length);
  meter.flush();
  storeText(context.keyspace, key, compact, context.nowMs);
}
