/**
 * SHA-1 (RFC 3174), by which clients call scripts, and by which the contents of keys are compared. It protects nothing. Here because
 * this room has no module of Node's that could do it.
 */
const BLOCK_BYTES = 64;
const DIGEST_BYTES = 20;
const words = new Int32Array(80);

/** As 40 hexadecimal digits in lower case. */
export function sha1Hex(bytes: Uint8Array): string {
  return sha1(bytes).toString("hex");
}

export function sha1(bytes: Uint8Array): Buffer {
  const state = new Int32Array([0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0]);
  const whole = bytes.length - (bytes.length % BLOCK_BYTES);
  for (let at = 0; at < whole; at += BLOCK_BYTES) addBlock(state, bytes, at);
  // The rest, a bit that ends it, and the length in bits.
  const rest = bytes.subarray(whole);
  const last = Buffer.alloc(rest.length < BLOCK_BYTES - 8 ? BLOCK_BYTES : 2 * BLOCK_BYTES);
  last.set(rest);
  last[rest.length] = 0x80;
  last.writeBigUInt64BE(BigInt(bytes.length) * 8n, last.length - 8);
  for (let at = 0; at < last.length; at += BLOCK_BYTES) addBlock(state, last, at);
  const digest = Buffer.allocUnsafe(DIGEST_BYTES);
  state.forEach((word, index) => digest.writeInt32BE(word, index * 4));
  return digest;
}

function addBlock(state: Int32Array, bytes: Uint8Array, at: number): void {
  for (let index = 0; index < 16; index++) {
    const from = at + index * 4;
    words[index] =
      (bytes[from] << 24) | (bytes[from + 1] << 16) | (bytes[from + 2] << 8) | bytes[from + 3];
  }
  for (let index = 16; index < 80; index++) {
    words[index] = rotate(
      words[index - 3] ^ words[index - 8] ^ words[index - 14] ^ words[index - 16],
      1,
    );
  }
  let [a, b, c, d, e] = state;
  for (let index = 0; index < 80; index++) {
    const next = (rotate(a, 5) + mixed(index, b, c, d) + e + words[index]) | 0;
    e = d;
    d = c;
    c = rotate(b, 30);
    b = a;
    a = next;
  }
  [a, b, c, d, e].forEach((word, index) => (state[index] += word));
}

function mixed(round: number, b: number, c: number, d: number): number {
  if (round < 20) return ((b & c) | (~b & d)) + 0x5a827999;
  if (round < 40) return (b ^ c ^ d) + 0x6ed9eba1;
  if (round < 60) return ((b & c) | (b & d) | (c & d)) + 0x8f1bbcdc;
  return (b ^ c ^ d) + 0xca62c1d6;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
