/** The 64-bit XXH3 hash with its default secret and seed, which clients compute themselves for IFDEQ. */

const SECRET = viewOf(
  Buffer.from(
    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f" +
      "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c" +
      "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
      "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364" +
      "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e" +
      "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e",
    "hex",
  ),
);
const PRIMES_32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn];
const PRIMES_64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
];
const STRIPE_BYTES = 64;
const BLOCK_STRIPES = 16;

const wrap = (value: bigint): bigint => BigInt.asUintN(64, value);
const secret = (at: number): bigint => SECRET.getBigUint64(at, true);
const shiftMix = (value: bigint, bits: bigint): bigint => value ^ (value >> bits);
const rotate = (value: bigint, bits: bigint): bigint =>
  wrap(value << bits) | (value >> (64n - bits));
const fold = (left: bigint, right: bigint): bigint => wrap(shiftMix(left * right, 64n));
const avalanche = (sum: bigint): bigint =>
  shiftMix(wrap(shiftMix(wrap(sum), 37n) * 0x165667919e3779f9n), 32n);

export function xxh3(bytes: Uint8Array): bigint {
  const { length } = bytes;
  if (length <= 3) return hashUpTo3(bytes);
  const input = viewOf(bytes);
  if (length <= 8) return hashUpTo8(input, length);
  if (length <= 16) return hashUpTo16(input, length);
  return length <= 240 ? hashUpTo240(input, length) : hashLong(input, length);
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}

function hashUpTo3(bytes: Uint8Array): bigint {
  const { length } = bytes;
  const word = bytes[length - 1] | (length << 8) | (bytes[0] << 16) | (bytes[length >> 1] << 24);
  const start =
    length === 0
      ? secret(56) ^ secret(64)
      : BigInt((word ^ SECRET.getUint32(0, true) ^ SECRET.getUint32(4, true)) >>> 0);
  return shiftMix(
    wrap(shiftMix(wrap(shiftMix(start, 33n) * PRIMES_64[1]), 29n) * PRIMES_64[2]),
    32n,
  );
}

function hashUpTo8(input: DataView, length: number): bigint {
  const factor = 0x9fb21c651e98df25n;
  const word =
    BigInt(input.getUint32(length - 4, true)) | (BigInt(input.getUint32(0, true)) << 32n);
  const keyed = word ^ secret(8) ^ secret(16);
  const mixed = wrap((keyed ^ rotate(keyed, 49n) ^ rotate(keyed, 24n)) * factor);
  return shiftMix(wrap((mixed ^ ((mixed >> 35n) + BigInt(length))) * factor), 28n);
}

function hashUpTo16(input: DataView, length: number): bigint {
  const low = input.getBigUint64(0, true) ^ secret(24) ^ secret(32);
  const lowSwapped = input.getBigUint64(0) ^ SECRET.getBigUint64(24) ^ SECRET.getBigUint64(32);
  const high = input.getBigUint64(length - 8, true) ^ secret(40) ^ secret(48);
  return avalanche(BigInt(length) + lowSwapped + high + fold(low, high));
}

function hashUpTo240(input: DataView, length: number): bigint {
  const mix = (at: number, key: number): bigint =>
    fold(
      input.getBigUint64(at, true) ^ secret(key),
      input.getBigUint64(at + 8, true) ^ secret(key + 8),
    );
  let sum = BigInt(length) * PRIMES_64[0];
  if (length <= 128) {
    for (let at = 0; at * 2 < length; at += 16)
      sum += mix(at, at * 2) + mix(length - 16 - at, at * 2 + 16);
    return avalanche(sum);
  }
  for (let at = 0; at < 128; at += 16) sum += mix(at, at);
  sum = avalanche(sum);
  for (let at = 128; at + 16 <= length; at += 16) sum += mix(at, at - 125);
  return avalanche(sum + mix(length - 16, 119));
}

function hashLong(input: DataView, length: number): bigint {
  const lanes = BigUint64Array.of(
    PRIMES_32[2],
    ...PRIMES_64.slice(0, 4),
    PRIMES_32[1],
    PRIMES_64[4],
    PRIMES_32[0],
  );
  const addStripe = (at: number, key: number): void => {
    for (let lane = 0; lane < 8; lane++) {
      const word = input.getBigUint64(at + lane * 8, true);
      const keyed = wrap(word ^ secret(key + lane * 8));
      lanes[lane ^ 1] += word;
      lanes[lane] += (keyed & 0xffffffffn) * (keyed >> 32n);
    }
  };
  for (let stripe = 0; (stripe + 1) * STRIPE_BYTES < length; stripe++) {
    addStripe(stripe * STRIPE_BYTES, (stripe % BLOCK_STRIPES) * 8);
    if ((stripe + 1) % BLOCK_STRIPES !== 0) continue;
    lanes.set(
      lanes.map((value, lane) => (shiftMix(value, 47n) ^ secret(128 + lane * 8)) * PRIMES_32[0]),
    );
  }
  addStripe(length - STRIPE_BYTES, 121);
  let sum = BigInt(length) * PRIMES_64[0];
  for (let lane = 0; lane < 8; lane += 2)
    sum += fold(lanes[lane] ^ secret(11 + lane * 8), lanes[lane + 1] ^ secret(19 + lane * 8));
  return avalanche(sum);
}
