/**
 * The wire format of a datagram. Numbers are little-endian. The cleartext header is authenticated together with the receiver's ID, so a
 * datagram cannot be redirected to another member:
 *
 *   0      1        5          21        27                  50       66
 *   +------+--------+----------+---------+-------------------+--------+
 *   | form | key id | sender   | counter | message, sealed   | tag    |
 *   |  u8  |  u32   | 16 bytes |  u48    | (message.ts)      | 16     |
 *   +------+--------+----------+---------+-------------------+--------+
 */
import { createCipheriv, createDecipheriv } from "node:crypto";
import type { NodeId } from "@ferrite/raft";
import type { ProbeContact } from "../../engine/membership/membership-ports.ts";
import type { ClusterKey, KeyRing } from "./key-ring.ts";
import {
  decodeMessage,
  encodeMessage,
  ID_BYTES,
  idBytes,
  idText,
  MESSAGE_BYTES,
  type ProbeMessage,
} from "./message.ts";
import { REPLAY_WINDOW } from "./limits.ts";

const FORM = 1;
const KEY_ID_AT = 1;
const SENDER_AT = 5;
const COUNTER_AT: number = SENDER_AT + ID_BYTES;
const COUNTER_BYTES = 6;
const HEAD_BYTES: number = COUNTER_AT + COUNTER_BYTES;
const TAG_BYTES = 16;
const TAG_AT: number = HEAD_BYTES + MESSAGE_BYTES;
export const DATAGRAM_BYTES: number = TAG_AT + TAG_BYTES;
const NONCE_BYTES = 12;
const CIPHER = "aes-256-gcm";

/** Why a datagram was dropped. */
export type DropReason = "malformed" | "unknownSender" | "unknownKey" | "replayed" | "forged";

export type Opened =
  | { readonly from: NodeId; readonly message: ProbeMessage }
  | { readonly dropped: DropReason };

/** Seals this node's datagrams. One counter serves all receivers and keys for the life of the process. */
export class Sealer {
  readonly #self: NodeId;
  readonly #session: string;
  /** In shared memory, because the busy thread seals under the same keys and must never repeat a nonce. */
  readonly counter: BigUint64Array;

  constructor(self: NodeId, session: string, counter?: BigUint64Array) {
    this.counter = counter ?? new BigUint64Array(new SharedArrayBuffer(8));
    this.#self = self;
    this.#session = session;
  }

  seal(key: Pick<ClusterKey, "id" | "of">, to: NodeId, message: ProbeMessage): Buffer {
    const datagram = Buffer.alloc(DATAGRAM_BYTES);
    datagram.writeUInt8(FORM, 0);
    datagram.writeUInt32LE(key.id, KEY_ID_AT);
    idBytes(this.#self).copy(datagram, SENDER_AT);
    datagram.writeUIntLE(Number(Atomics.add(this.counter, 0, 1n)), COUNTER_AT, COUNTER_BYTES);
    const cipher = createCipheriv(CIPHER, key.of(this.#self, this.#session), nonceOf(datagram));
    cipher.setAAD(Buffer.concat([datagram.subarray(0, HEAD_BYTES), idBytes(to)]));
    cipher.update(encodeMessage(message)).copy(datagram, HEAD_BYTES);
    cipher.final();
    cipher.getAuthTag().copy(datagram, TAG_AT);
    return datagram;
  }
}

/** Authenticates and decrypts datagrams. Cheap checks come first, and an unauthenticated datagram changes nothing. */
export class Opener {
  readonly #self: Buffer;
  readonly #keys: KeyRing;
  readonly #contactOf: (id: NodeId) => ProbeContact | null;
  readonly #windows = new Map<
    NodeId,
    { readonly session: string; readonly window: ReplayWindow }
  >();

  /** `contactOf` returns a member's current session, or null for a non-member. */
  constructor(self: NodeId, keys: KeyRing, contactOf: (id: NodeId) => ProbeContact | null) {
    this.#self = idBytes(self);
    this.#keys = keys;
    this.#contactOf = contactOf;
  }

  open(datagram: Buffer, nowMs: number): Opened {
    if (datagram.length !== DATAGRAM_BYTES || datagram.readUInt8(0) !== FORM) {
      return { dropped: "malformed" };
    }
    const from = idText(datagram.subarray(SENDER_AT));
    const contact = this.#contactOf(from);
    if (contact === null) return { dropped: "unknownSender" };
    const key = this.#keys.opening(datagram.readUInt32LE(KEY_ID_AT), nowMs);
    if (key === null) return { dropped: "unknownKey" };
    const window = this.#windowOf(from, contact.session);
    const counter = datagram.readUIntLE(COUNTER_AT, COUNTER_BYTES);
    if (!window.isNew(counter)) return { dropped: "replayed" };
    const bytes = this.#unseal(datagram, key, from, contact.session);
    if (bytes === null) return { dropped: "forged" };
    window.take(counter);
    const message = decodeMessage(bytes);
    return message === null ? { dropped: "malformed" } : { from, message };
  }

  /** Drops the replay windows of former members. */
  keepOnly(members: ReadonlySet<NodeId>): void {
    for (const id of this.#windows.keys()) if (!members.has(id)) this.#windows.delete(id);
  }

  #windowOf(from: NodeId, session: string): ReplayWindow {
    const known = this.#windows.get(from);
    if (known?.session === session) return known.window;
    const window = new ReplayWindow();
    this.#windows.set(from, { session, window });
    return window;
  }

  #unseal(datagram: Buffer, key: ClusterKey, from: NodeId, session: string): Buffer | null {
    const decipher = createDecipheriv(CIPHER, key.of(from, session), nonceOf(datagram), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(Buffer.concat([datagram.subarray(0, HEAD_BYTES), this.#self]));
    decipher.setAuthTag(datagram.subarray(TAG_AT));
    const bytes = decipher.update(datagram.subarray(HEAD_BYTES, TAG_AT));
    try {
      decipher.final();
      return bytes;
    } catch {
      return null;
    }
  }
}

/** The nonce is the counter, which never repeats under one key. */
function nonceOf(datagram: Buffer): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  datagram.copy(nonce, 0, COUNTER_AT, HEAD_BYTES);
  return nonce;
}

/** A sliding window that rejects replayed datagrams from one sender. */
class ReplayWindow {
  /** The last accepted counter for each value of `counter % REPLAY_WINDOW`. */
  readonly #taken = new Float64Array(REPLAY_WINDOW).fill(-1);
  #newest = -1;

  /** A counter older than the window is rejected, because it can no longer be checked. */
  isNew(counter: number): boolean {
    return (
      counter > this.#newest - REPLAY_WINDOW && this.#taken[counter % REPLAY_WINDOW] !== counter
    );
  }

  /** Call this only for an authenticated datagram, or an attacker could advance the window. */
  take(counter: number): void {
    this.#taken[counter % REPLAY_WINDOW] = counter;
    this.#newest = Math.max(this.#newest, counter);
  }
}
