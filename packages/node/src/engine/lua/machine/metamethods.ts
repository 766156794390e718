import { power, quickPower } from "../numbers/elementary.ts";
import { LuaFunction } from "../values/function.ts";
import { spendJoin, spendSteps, spendWork } from "../values/meter.ts";
import { FREE_HASH_BYTES, hashString } from "../values/table-layout.ts";
import { LuaTable } from "../values/table.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { CallStack, NO_PLACE } from "./call-stack.ts";
import { textOf, toNumber } from "./conversion.ts";
import { calculate, Op } from "../source/opcodes.ts";

const LONG_STRING = 1024;
/** The maximum length of an `__index` or `__newindex` chain. */
const CHAIN_MAX = 100;
const CHAIN_WORK = 8;
const INDEX_HASH = hashString("__index");
const NEWINDEX_HASH = hashString("__newindex");

/** In the order of the opcodes from ADD. */
const EVENTS = ["__add", "__sub", "__mul", "__div", "__mod", "__pow"];

/** The slow paths of instructions: metamethods, string coercion and errors. */
export abstract class Metamethods extends CallStack {
  /** The metatable that all strings share. */
  stringMetatable: LuaTable | null = null;

  metatableOf(value: LuaValue): LuaTable | null {
    if (value instanceof LuaTable) return value.metatable;
    return typeof value === "string" ? this.stringMetatable : null;
  }

  metamethod(value: LuaValue, name: string): LuaValue {
    return this.metatableOf(value)?.getString(name, hashString(name));
  }

  /** `register` holds `object`, and is used for error messages. */
  index(object: LuaValue, key: LuaValue, register: number = NO_PLACE): LuaValue {
    let from = object;
    for (let turn = 0; turn < CHAIN_MAX; turn++) {
      let handler: LuaValue;
      if (from instanceof LuaTable) {
        const value = from.get(key);
        if (value !== undefined || from.metatable === null) return value;
        handler = from.metatable.getString("__index", INDEX_HASH);
        if (handler === undefined) return undefined;
      } else {
        handler = this.metatableOf(from)?.getString("__index", INDEX_HASH);
        if (handler === undefined) this.typeError("index", from, turn === 0 ? register : NO_PLACE);
      }
      if (handler instanceof LuaFunction) return this.callOne(handler, from, key);
      spendWork(CHAIN_WORK);
      from = handler;
    }
    return this.runError("loop in gettable");
  }

  /** Like `index`, with the same charges. It finds a function of `string` without hashing its name again. */
  method(object: LuaValue, name: string, hash: number, register: number): LuaValue {
    if (typeof object === "string" && name.length <= FREE_HASH_BYTES) {
      const library = this.stringMetatable?.getString("__index", INDEX_HASH);
      const method = library instanceof LuaTable ? library.getString(name, hash) : undefined;
      if (method !== undefined) {
        spendWork(CHAIN_WORK);
        return method;
      }
    }
    return this.index(object, name, register);
  }

  setIndex(object: LuaValue, key: LuaValue, value: LuaValue, register: number = NO_PLACE): void {
    let to = object;
    for (let turn = 0; turn < CHAIN_MAX; turn++) {
      let handler: LuaValue;
      if (to instanceof LuaTable) {
        const old = to.metatable === null || to.isReadonly ? undefined : to.get(key);
        handler =
          old !== undefined || to.metatable === null || to.isReadonly
            ? undefined
            : to.metatable.getString("__newindex", NEWINDEX_HASH);
        // Lua allocates the key's slot before it looks for the handler.
        this.rawSet(to, key, handler === undefined ? value : undefined);
        if (handler === undefined) return;
      } else {
        handler = this.metatableOf(to)?.getString("__newindex", NEWINDEX_HASH);
        if (handler === undefined) this.typeError("index", to, turn === 0 ? register : NO_PLACE);
      }
      if (handler instanceof LuaFunction) {
        this.callThree(handler, to, key, value, 3);
        return;
      }
      spendWork(CHAIN_WORK);
      to = handler;
    }
    this.runError("loop in settable");
  }
  arithmetic(
    op: number,
    left: LuaValue,
    right: LuaValue,
    leftRegister: number,
    rightRegister: number,
  ): LuaValue {
    const a = toNumber(left);
    const b = toNumber(right);
    if (a !== undefined && b !== undefined)
      return op === Op.POW ? raiseTo(a, b) : calculate(op, a, b);
    const event = op === Op.UNM ? "__unm" : EVENTS[op - Op.ADD];
    const handler = this.metamethod(left, event) ?? this.metamethod(right, event);
    if (handler !== undefined) return this.callOne(handler, left, right);
    if (a === undefined) this.typeError("perform arithmetic on", left, leftRegister);
    return this.typeError("perform arithmetic on", right, rightRegister);
  }

  lengthOf(value: LuaValue, register: number): LuaValue {
    if (value instanceof LuaTable) return value.length;
    if (typeof value === "string") return value.length;
    const handler = this.metamethod(value, "__len");
    if (handler !== undefined) return this.callOne(handler, value, undefined);
    return this.typeError("get length of", value, register);
  }

  /** Concatenates the stack values `first` to `last`, from the right. `base` is the first register. */
  concatenate(first: number, last: number, base: number): LuaValue {
    const { stack } = this.thread;
    let at = last;
    let result = stack[last];
    while (at > first) {
      const left = stack[at - 1];
      if (isText(left) && isText(result)) {
        const head = typeof left === "string" ? left : textOf(left);
        const tail = typeof result === "string" ? result : textOf(result);
        spendJoin(head.length + tail.length);
        result = head + tail;
      } else {
        const handler = this.metamethod(left, "__concat") ?? this.metamethod(result, "__concat");
        if (handler === undefined) {
          const isLeft = !isText(left);
          const register = (isLeft ? at - 1 : at) - base;
          this.typeError("concatenate", isLeft ? left : result, register);
        }
        result = this.callOne(handler, left, result);
      }
      at--;
    }
    return result;
  }

  equals(left: LuaValue, right: LuaValue): boolean {
    if (left === right) return true;
    if (!(left instanceof LuaTable) || !(right instanceof LuaTable)) return false;
    const handler = this.metamethod(left, "__eq");
    if (handler === undefined || handler !== this.metamethod(right, "__eq")) return false;
    return isTrue(this.callOne(handler, left, right));
  }

  lessThan(left: LuaValue, right: LuaValue): boolean {
    if (typeof left === "number" && typeof right === "number") return left < right;
    if (typeof left === "string" && typeof right === "string") {
      spendComparison(left, right);
      return left < right;
    }
    return this.#order("__lt", left, right) ?? this.#refuseOrder(left, right);
  }

  lessOrEqual(left: LuaValue, right: LuaValue): boolean {
    if (typeof left === "number" && typeof right === "number") return left <= right;
    if (typeof left === "string" && typeof right === "string") {
      spendComparison(left, right);
      return left <= right;
    }
    const answer = this.#order("__le", left, right);
    if (answer !== undefined) return answer;
    const opposite = this.#order("__lt", right, left);
    return opposite === undefined ? this.#refuseOrder(left, right) : !opposite;
  }

  /** Returns undefined unless both operands have the same handler. */
  #order(event: "__lt" | "__le", left: LuaValue, right: LuaValue): boolean | undefined {
    if (typeNameOf(left) !== typeNameOf(right)) return undefined;
    const handler = this.metamethod(left, event);
    if (handler === undefined || handler !== this.metamethod(right, event)) return undefined;
    return isTrue(this.callOne(handler, left, right));
  }

  #refuseOrder(left: LuaValue, right: LuaValue): never {
    const first = typeNameOf(left);
    const second = typeNameOf(right);
    this.runError(
      first === second
        ? `attempt to compare two ${first} values`
        : `attempt to compare ${first} with ${second}`,
    );
  }
}

/** The cost of a power that needs big integers. */
const POWER_STEPS = 2000;

export function raiseTo(base: number, exponent: number): number {
  const quick = quickPower(base, exponent);
  if (quick !== undefined) return quick;
  spendSteps(POWER_STEPS);
  return power(base, exponent);
}

/** Charges for comparing long strings. */
export function spendComparison(left: string, right: string): void {
  const length = Math.min(left.length, right.length);
  if (length > LONG_STRING) spendSteps(length >>> 6);
}

export function isTrue(value: LuaValue): boolean {
  return value !== undefined && value !== false;
}

function isText(value: LuaValue): value is string | number {
  return typeof value === "string" || typeof value === "number";
}
