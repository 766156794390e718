import type { LuaCall } from "../values/function.ts";
import { spendSteps, spendString } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";
import { readDouble, readFloat, readInteger } from "./byte-order.ts";

/** Maximum nesting. Redis fails at a few thousand levels, when its stack runs out. */
const DEPTH_MAX = 1000;

/** Decodes MessagePack like `cmsgpack`, which reads unsigned 64-bit integers as signed. */
export class MessageReader {
  at: number;
  readonly #call: LuaCall;
  readonly #text: string;
  #depth = 0;

  constructor(call: LuaCall, text: string, start: number) {
    this.#call = call;
    this.#text = text;
    this.at = start;
  }

  refuseMore(): never {
    const advice = "use unpack_one or unpack_limit instead.";
    return this.#call.fail(`stack overflow (too many return values at once; ${advice})`);
  }

  read(): LuaValue {
    this.#need(1);
    spendSteps(1);
    const kind = this.#text.charCodeAt(this.at);
    if (kind < 0x80) return this.#skip(1, kind);
    if (kind >= 0xe0) return this.#skip(1, kind - 0x1_00);
    if (kind >= 0xa0 && kind < 0xc0) return this.#string(1, kind & 0x1f);
    if (kind < 0x90) return this.#map(this.#skip(1, kind & 0xf));
    if (kind < 0xa0) return this.#array(this.#skip(1, kind & 0xf));
    // Containers bypass `#readLong`, which would add a stack frame per level.
    if (kind < 0xdc) return this.#readLong(kind);
    const length = this.#integer(kind % 2 === 0 ? 2 : 4, false);
    return kind < 0xde ? this.#array(length) : this.#map(length);
  }

  #readLong(kind: number): LuaValue {
    switch (kind) {
      case 0xc0:
        return this.#skip(1, undefined);
      case 0xc2:
      case 0xc3:
        return this.#skip(1, kind === 0xc3);
      case 0xca:
        this.#need(5);
        return this.#skip(5, readFloat(this.#text, this.at + 1));
      case 0xcb:
        this.#need(9);
        return this.#skip(9, readDouble(this.#text, this.at + 1));
      case 0xcc:
      case 0xcd:
      case 0xce:
      case 0xcf:
        return this.#integer(1 << (kind - 0xcc), kind === 0xcf);
      case 0xd0:
      case 0xd1:
      case 0xd2:
      case 0xd3:
        return this.#integer(1 << (kind - 0xd0), true);
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#string(0, this.#integer(1 << (kind - 0xd9), false));
      default:
        return this.#call.fail("Bad data format in input.");
    }
  }

  #need(count: number): void {
    if (this.#text.length - this.at < count) this.#call.fail("Missing bytes in input.");
  }

  #skip<Value>(count: number, value: Value): Value {
    this.at += count;
    return value;
  }

  /** Reads the integer after the type byte. */
  #integer(size: number, isSigned: boolean): number {
    this.#need(1 + size);
    return this.#skip(1 + size, readInteger(this.#text, this.at + 1, size, isSigned));
  }

  #string(header: number, length: number): string {
    this.#need(header + length);
    spendString(length);
    const start = this.at + header;
    this.at = start + length;
    return this.#text.slice(start, this.at);
  }

  #descend(): void {
    this.#depth++;
    if (this.#depth > DEPTH_MAX) this.refuseMore();
  }

  #array(length: number): LuaTable {
    this.#descend();
    const table = new LuaTable();
    for (let index = 1; index <= length; index++) table.set(index, this.read());
    this.#depth--;
    return table;
  }

  #map(length: number): LuaTable {
    this.#descend();
    const table = new LuaTable();
    for (let index = 0; index < length; index++) {
      const key = this.read();
      this.#call.rawSet(table, key, this.read());
    }
    this.#depth--;
    return table;
  }
}
