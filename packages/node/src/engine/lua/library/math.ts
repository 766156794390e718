import { raiseTo } from "../machine/metamethods.ts";
import * as elementary from "../numbers/elementary.ts";
import { splitDouble } from "../numbers/elementary.ts";
import { NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import { spendSteps } from "../values/meter.ts";
import type { LuaValue } from "../values/value.ts";

/** drand48, the generator that Redis gives to scripts, so that they get the same numbers everywhere. */
const MULTIPLIER = 0x5_de_ec_e6_6dn;
const INCREMENT = 11n;
const STATE_MASK = 2n ** 48n - 1n;
const SEED_LOW = 0x33_0en;
const LARGEST = 2 ** 31 - 1;

/** The seed of a Redis server that has just started. */
export const FIRST_SEED = 0x12_34_ab_cd;

export class ScriptRandom {
  #state = 0n;
  /** Null once the generator is seeded. */
  #draw: (() => number) | null = null;

  /** `draw` supplies the seed when the first number is needed. */
  begin(draw: () => number): void {
    this.#draw = draw;
  }

  seed(seed: number): void {
    this.#draw = null;
    this.#state = (BigInt(seed >>> 0) << 16n) | SEED_LOW;
  }

  /** Returns a number in [0, 1). */
  next(): number {
    if (this.#draw !== null) this.seed(this.#draw());
    this.#state = (this.#state * MULTIPLIER + INCREMENT) & STATE_MASK;
    return (Number(this.#state >> 17n) % LARGEST) / LARGEST;
  }
}

/** The cost of a transcendental function, which is computed with big integers. */
const SLOW_STEPS = 2000;
const RADIANS_PER_DEGREE = Math.PI / 180;

/** In the order of Lua's registration list. */
export function mathFunctions(random: ScriptRandom): Readonly<Record<string, NativeFunction>> {
  return {
    abs: (call) => Math.abs(call.number(1)),
    acos: slow(elementary.acos),
    asin: slow(elementary.asin),
    atan2: ofTwo((y, x) => {
      spendSteps(SLOW_STEPS);
      return elementary.atan2(y, x);
    }),
    atan: slow(elementary.atan),
    ceil: (call) => Math.ceil(call.number(1)),
    cosh: slow(elementary.cosh),
    cos: slow(elementary.cos),
    deg: (call) => call.number(1) / RADIANS_PER_DEGREE,
    exp: slow(elementary.exp),
    floor: (call) => Math.floor(call.number(1)),
    fmod: ofTwo((x, y) => x % y),
    frexp: (call) => splitFraction(call.number(1)),
    ldexp: (call) => {
      const exponent = call.int32(2);
      return elementary.timesPowerOfTwo(call.number(1), exponent);
    },
    log10: slow(elementary.log10),
    log: slow(elementary.log),
    max: (call) => extreme(call, (value, best) => value > best),
    min: (call) => extreme(call, (value, best) => value < best),
    modf: (call) => {
      const value = call.number(1);
      const whole = Math.trunc(value);
      const rest = Math.abs(value) === Infinity ? 0 : Math.abs(value - whole);
      return [whole, value < 0 ? -rest : rest];
    },
    pow: ofTwo(raiseTo),
    rad: (call) => call.number(1) * RADIANS_PER_DEGREE,
    random: (call) => pick(call, random),
    randomseed: (call) => {
      random.seed(call.int32(1));
      return NOTHING;
    },
    sinh: slow(elementary.sinh),
    sin: slow(elementary.sin),
    sqrt: (call) => Math.sqrt(call.number(1)),
    tanh: slow(elementary.tanh),
    tan: slow(elementary.tan),
  };
}

function slow(compute: (value: number) => number): NativeFunction {
  return (call) => {
    spendSteps(SLOW_STEPS);
    return compute(call.number(1));
  };
}

/** Lua's C code evaluates the second argument first, and so reports its error first. */
function ofTwo(compute: (first: number, second: number) => number): NativeFunction {
  return (call) => {
    const second = call.number(2);
    return compute(call.number(1), second);
  };
}

function extreme(call: LuaCall, isBetter: (value: number, best: number) => boolean): number {
  let best = call.number(1);
  for (let index = 2; index <= call.count; index++) {
    const value = call.number(index);
    if (isBetter(value, best)) best = value;
  }
  return best;
}

/** C's `frexp`: a fraction in [0.5, 1) and an exponent of two. */
function splitFraction(value: number): readonly LuaValue[] {
  if (value === 0 || !Number.isFinite(value)) return [value, 0];
  const { mantissa, exponent } = splitDouble(value);
  const bits = (mantissa < 0n ? -mantissa : mantissa).toString(2).length;
  return [Number(mantissa) / 2 ** bits, exponent + bits];
}

function pick(call: LuaCall, random: ScriptRandom): number {
  const part = random.next();
  if (call.count === 0) return part;
  if (call.count > 2) call.fail("wrong number of arguments");
  const low = call.count === 1 ? 1 : call.int32(1);
  const high = call.int32(call.count);
  if (low > high) call.failArgument(call.count, "interval is empty");
  return Math.floor(part * ((high - low + 1) | 0)) + low;
}
