/**
 * HIMPORT SET. A field set belongs to a connection, which apply does not know. So the client's node puts the field names in the place of the
 * set's name, each after its length as a 32-bit number.
 */
import { ValueType } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { ArgumentRange, wholeOf } from "../arguments/argument-range.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";

const MARK = Buffer.from("\0fields\0");
const LENGTH_BYTES = 4;
export const FIELD_SET_AT = 3;

export function encodeFieldNames(names: readonly Buffer[]): Buffer {
  const parts = names.flatMap((name) => {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(name.length);
    return [length, name];
  });
  return Buffer.concat([MARK, ...parts]);
}

/** Returns null for anything else, such as the name of an unknown field set. It stops after `countMax` names. */
function decodeFieldNames(bytes: Buffer, countMax: number): Buffer[] | null {
  if (!bytes.subarray(0, MARK.length).equals(MARK)) return null;
  const names: Buffer[] = [];
  for (let at = MARK.length; at < bytes.length && names.length < countMax;) {
    const start = at + LENGTH_BYTES;
    at = start <= bytes.length ? start + bytes.readUInt32BE(at) : Infinity;
    if (at > bytes.length) return null;
    names.push(bytes.subarray(start, at));
  }
  return names;
}

const key = new ArgumentRange();
const value = new ArgumentRange();

export const himportSet: WriteCommand = write("himport|set", "hash", {
  summary: "Replaces a key with a hash that has the fields of a prepared field set",
  complexity: "O(N) where N is the number of fields",
  since: "8.10.0",
  needsLevel: LEVEL_0_5,
  flags: ["denyoom"],
  keySpecs: [keyAt(2, "OW", "update")],
  syntax: "key fieldset value...",
  cost: seekCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    if (findOfType(context, 2, ValueType.Hash) === OTHER_TYPE) return undefined;
    const count = argv.count - FIELD_SET_AT - 1;
    const names = decodeFieldNames(argv.bytes(FIELD_SET_AT), count + 1);
    if (names === null) return reply.error("ERR no such fieldset");
    if (names.length !== count)
      return reply.error("ERR value count does not match fieldset field count");
    keyspace.hashes.edit(key.set(argv, 2), 0, nowMs);
    for (const [at, name] of names.entries()) {
      keyspace.hashes.put(wholeOf(name), value.set(argv, FIELD_SET_AT + 1 + at));
      context.changedElements?.push(name.toString("latin1"));
    }
    context.changed(2, KeyEvent.Hash, "hset");
    return reply.ok();
  },
});
