/** The 128-bit XXH3 hash by Yann Collet, with its default secret and seed, for inputs of at least 8 bytes. */

/** Two unsigned 64-bit halves. */
export type Hash128 = readonly [low: bigint, high: bigint];

const SECRET = Buffer.from(
  "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f" +
    "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c" +
    "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364" +
    "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e" +
    "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e",
  "hex",
);
const PRIMES_32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn];
const PRIMES_64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
];
const LOW_32 = 0xffffffffn;
const STRIPE_BYTES = 64;
const STRIPES_PER_BLOCK = 16;

const wrap = (value: bigint): bigint => BigInt.asUintN(64, value);
const secret = (at: number): bigint => SECRET.readBigUInt64LE(at);

export function xxh3(input: Buffer): Hash128 {
  if (input.length === 8) return hashWord(input);
  if (input.length <= 16) return hashShort(input);
  return input.length <= 240 ? hashMedium(input) : hashLong(input);
}

function avalanche(value: bigint): bigint {
  const mixed = wrap((wrap(value) ^ (wrap(value) >> 37n)) * 0x165667919e3779f9n);
  return mixed ^ (mixed >> 32n);
}

/** Combines the two halves of the 128-bit product. */
function fold(one: bigint, other: bigint): bigint {
  const product = one * other;
  return wrap(product) ^ (product >> 64n);
}

function hashWord(input: Buffer): Hash128 {
  const product = (input.readBigUInt64LE(0) ^ secret(16) ^ secret(24)) * (PRIMES_64[0] + 32n);
  const high = wrap((product >> 64n) + (product << 1n));
  const low = wrap(product) ^ (high >> 3n);
  const mixed = wrap((low ^ (low >> 35n)) * 0x9fb21c651e98df25n);
  return [mixed ^ (mixed >> 28n), avalanche(high)];
}

function hashShort(input: Buffer): Hash128 {
  const last = input.readBigUInt64LE(input.length - 8);
  const product = (input.readBigUInt64LE(0) ^ last ^ secret(32) ^ secret(40)) * PRIMES_64[0];
  const keyed = last ^ secret(48) ^ secret(56);
  const high = wrap((product >> 64n) + keyed + (keyed & LOW_32) * (PRIMES_32[1] - 1n));
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(high);
  const low = wrap(product + (BigInt(input.length - 1) << 54n)) ^ bytes.readBigUInt64BE();
  const result = low * PRIMES_64[1];
  return [avalanche(result), avalanche((result >> 64n) + high * PRIMES_64[1])];
}

function hashMedium(input: Buffer): Hash128 {
  const { length } = input;
  const word = (at: number): bigint => input.readBigUInt64LE(at);
  let low = BigInt(length) * PRIMES_64[0];
  let high = 0n;
  const mixHalf = (sum: bigint, own: number, other: number, key: number): bigint =>
    wrap(
      (sum + fold(word(own) ^ secret(key), word(own + 8) ^ secret(key + 8))) ^
        (word(other) + word(other + 8)),
    );
  const mix = (first: number, second: number, key: number): void => {
    low = mixHalf(low, first, second, key);
    high = mixHalf(high, second, first, key + 16);
  };
  if (length <= 128) {
    for (let at = (length - 1) >> 5; at >= 0; at--) mix(16 * at, length - 16 * (at + 1), 32 * at);
  } else {
    for (let at = 0; at < 128; at += 32) mix(at, at + 16, at);
    [low, high] = [avalanche(low), avalanche(high)];
    for (let at = 128; at + 32 <= length; at += 32) mix(at, at + 16, at - 125);
    mix(length - 16, length - 32, 103);
  }
  const upper = low * PRIMES_64[0] + high * PRIMES_64[3] + BigInt(length) * PRIMES_64[1];
  return [avalanche(low + high), wrap(-avalanche(upper))];
}

function hashLong(input: Buffer): Hash128 {
  const { length } = input;
  const lanes = BigUint64Array.of(
    PRIMES_32[2],
    ...PRIMES_64.slice(0, 4),
    PRIMES_32[1],
    PRIMES_64[4],
    PRIMES_32[0],
  );
  const addStripe = (at: number, key: number): void => {
    for (const lane of lanes.keys()) {
      const word = input.readBigUInt64LE(at + 8 * lane);
      const keyed = word ^ secret(key + 8 * lane);
      lanes[lane ^ 1] += word;
      lanes[lane] += (keyed & LOW_32) * (keyed >> 32n);
    }
  };
  for (let stripe = 0; (stripe + 1) * STRIPE_BYTES < length; stripe++) {
    addStripe(stripe * STRIPE_BYTES, 8 * (stripe % STRIPES_PER_BLOCK));
    if ((stripe + 1) % STRIPES_PER_BLOCK !== 0) continue;
    for (const [lane, value] of lanes.entries())
      lanes[lane] = (value ^ (value >> 47n) ^ secret(128 + 8 * lane)) * PRIMES_32[0];
  }
  addStripe(length - STRIPE_BYTES, 121);
  const merge = (key: number, start: bigint): bigint => {
    const keyed = lanes.map((value, lane) => value ^ secret(key + 8 * lane));
    return avalanche(
      [0, 2, 4, 6].reduce((sum, lane) => sum + fold(keyed[lane], keyed[lane + 1]), start),
    );
  };
  return [merge(11, BigInt(length) * PRIMES_64[0]), merge(117, ~(BigInt(length) * PRIMES_64[1]))];
}
