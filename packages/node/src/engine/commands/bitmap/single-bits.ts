/** GETBIT and SETBIT. */
import { parseSmallInteger, integerAt } from "../arguments/integer.ts";
import { read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { growthCost } from "../string/costs.ts";
import {
  findString,
  findStringToRead,
  NOT_A_STRING,
  openRange,
  FIXED_STRING_LIMIT,
} from "../string/value.ts";
import { NO_OFFSET, readBitOffset } from "./bit-offset.ts";

export const getbit: ReadCommand = read("getbit", "bitmap", {
  summary: "Returns one bit of a string",
  since: "2.2.0",
  flags: ["fast"],
  syntax: "key offset:integer",
  cost: basicCost,
  run(context) {
    const offset = readBitOffset(context, 2);
    if (offset === NO_OFFSET) return;
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    const { keyspace, reply } = context;
    const byte = offset >>> 3;
    if (ref === 0 || byte >= keyspace.valueLength(ref)) return reply.integer(0);
    const value = keyspace.valueBuffer(ref)[keyspace.valueStart(ref) + byte];
    reply.integer((value >>> (7 - (offset & 7))) & 1);
  },
});

export const setbit: WriteCommand = write("setbit", "bitmap", {
  summary: "Sets one bit of a string and returns its previous value",
  differs: FIXED_STRING_LIMIT,
  since: "2.2.0",
  flags: ["denyoom"],
  syntax: "key offset:integer value:integer",
  grows: { lengthOf: (argv) => parseSmallInteger(argv.buffer, argv.starts[2], argv.ends[2]) >>> 3 },
  cost: growthCost((argv) => integerAt(argv, 2) / 8),
  run(context) {
    const offset = readBitOffset(context, 2);
    if (offset === NO_OFFSET) return;
    const { argv, keyspace, reply } = context;
    const bit = parseSmallInteger(argv.buffer, argv.starts[3], argv.ends[3]);
    if (bit !== 0 && bit !== 1) return reply.error("ERR bit is not an integer or out of range");
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    const byte = offset >>> 3;
    const shift = 7 - (offset & 7);
    const length = ref === 0 ? 0 : keyspace.valueLength(ref);
    let old = 0;
    if (byte < length) {
      old = (keyspace.valueBuffer(ref)[keyspace.valueStart(ref) + byte] >>> shift) & 1;
    }
    // Setting a bit to its current value is no change, unless the string has to grow.
    if (byte >= length || old !== bit) {
      const entry = openRange(context, ref, byte, byte + 1);
      keyspace.valueBuffer(entry)[keyspace.valueStart(entry) + byte] ^= (old ^ bit) << shift;
      context.changed(1, KeyEvent.String, "setbit");
    }
    reply.integer(old);
  },
});
