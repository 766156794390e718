/** A signed 64-bit counter. It is a number while that is exact, as it is in practice, and a BigInt otherwise. */
export type Counter = number | bigint;

export const COUNTER_BYTES = 8;
const TWO_32 = 0x100000000;
/** The bound on the high word of integers that a number represents exactly. */
const SAFE_HIGH_MAX = 0x200000;

export function readCounter(buffer: Buffer, at: number): Counter {
  const high = buffer.readInt32LE(at + 4);
  return high >= -SAFE_HIGH_MAX && high < SAFE_HIGH_MAX
    ? high * TWO_32 + buffer.readUInt32LE(at)
    : buffer.readBigInt64LE(at);
}

export function writeCounter(buffer: Buffer, at: number, value: Counter): void {
  if (typeof value === "bigint") {
    buffer.writeBigInt64LE(value, at);
    return;
  }
  buffer.writeInt32LE(Math.floor(value / TWO_32), at + 4);
  buffer.writeUInt32LE(value >>> 0, at);
}

/** Wraps around, as Redis' counters do. */
export function addCounters(left: Counter, right: Counter): Counter {
  if (typeof left === "number" && typeof right === "number") {
    const sum = left + right;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return fromBigInt(BigInt.asIntN(64, BigInt(left) + BigInt(right)));
}

export function subtractCounters(left: Counter, right: Counter): Counter {
  if (typeof left === "number" && typeof right === "number") {
    const difference = left - right;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return fromBigInt(BigInt.asIntN(64, BigInt(left) - BigInt(right)));
}

function fromBigInt(value: bigint): Counter {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}
