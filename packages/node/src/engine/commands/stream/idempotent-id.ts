import type { Argv } from "../../resp/argv.ts";
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";
import type { TrimOptions } from "./trim-options.ts";

const SEEDS = [0x243f6a88, 0x13198a2e];
const hash = new MurmurHash64();

/** What identifies the message of an XADD with IDMP or IDMPAUTO. */
export function idempotentIdOf(
  argv: Argv,
  { producer, idempotentId, index }: TrimOptions,
): { readonly producer: Buffer; readonly id: Buffer } {
  const id = idempotentId === 0 ? contentHash(argv, index + 1) : argv.bytes(idempotentId);
  return { producer: argv.bytes(producer), id };
}

/** 128 bits. The hashes of the pairs are added up because, as in Redis, the order of the fields does not matter. It is stored, so it must not change. */
function contentHash({ buffer, starts, ends, count }: Argv, first: number): Buffer {
  const sums = Buffer.allocUnsafe(8 * SEEDS.length);
  SEEDS.forEach((seed, half) => {
    let low = 0;
    let high = 0;
    for (let index = first; index < count; index += 2) {
      hash.take(buffer, starts[index], ends[index], seed);
      hash.take(buffer, starts[index + 1], ends[index + 1], hash.low, hash.high);
      low = (low + hash.low) | 0;
      high = (high + hash.high) | 0;
    }
    sums.writeInt32LE(low, 8 * half);
    sums.writeInt32LE(high, 8 * half + 4);
  });
  return sums;
}
