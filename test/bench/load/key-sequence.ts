/** Key sequences for a load: each key once in order, or drawn uniformly. */
import {
  hasSlot,
  slotOf,
  type SlotRanges,
} from "../../../packages/node/src/engine/shards/slots.ts";

export interface KeySequence {
  /** The next key, or -1 when there is none left. */
  next(): number;
}

export function keysInOrder(keyCount: number): KeySequence {
  let key = 0;
  return { next: () => (key < keyCount ? key++ : -1) };
}

/** Uses a 32-bit xorshift, which is reproducible and too fast to affect a measurement. */
export function keysDrawn(keyCount: number, seed: number): KeySequence {
  let state = seed | 0 || 0x2545f491;
  return {
    next: () => {
      state ^= state << 13;
      state ^= state >>> 17;
      state ^= state << 5;
      return (state >>> 0) % keyCount;
    },
  };
}

export function keysDrawnInSlots(keyCount: number, seed: number, slots: SlotRanges): KeySequence {
  const keys = Array.from({ length: keyCount }, (_, key) => key).filter((key) =>
    hasSlot(slots, slotOf(Buffer.from(`key:${String(key).padStart(12, "0")}`))),
  );
  const drawn = keysDrawn(keys.length, seed);
  return { next: () => keys[drawn.next()] };
}
