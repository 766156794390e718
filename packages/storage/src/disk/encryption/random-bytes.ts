/** The source of keys and salts. It is a port, so that the simulator can supply its own and make runs reproducible. */
import { randomBytes } from "node:crypto";

/** Returns `count` cryptographically random bytes. */
export type RandomBytes = (count: number) => Uint8Array;

export const randomBytesOfThisMachine: RandomBytes = (count) => randomBytes(count);
