/** The slot of Redis Cluster that a key belongs to: clients that count slots find the same. */
import { SLOT_COUNT } from "./slots.ts";

const OPEN = 0x7b;
const CLOSE = 0x7d;
/** CRC-16/XMODEM */
const POLYNOMIAL = 0x1021;

export function slotOfKey(key: Uint8Array): number {
  const open = key.indexOf(OPEN);
  const close = open < 0 ? -1 : key.indexOf(CLOSE, open + 1);
  // What stands in the first braces decides alone, so that keys can be kept together.
  return crc16(close > open + 1 ? key.subarray(open + 1, close) : key) % SLOT_COUNT;
}

function crc16(bytes: Uint8Array): number {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) {
      crc = (crc & 0x8000) === 0 ? crc << 1 : (crc << 1) ^ POLYNOMIAL;
    }
    crc &= 0xffff;
  }
  return crc;
}
