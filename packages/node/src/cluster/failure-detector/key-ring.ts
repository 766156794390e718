/**
 * The newest keys that leaders have distributed to encrypt ("seal") and decrypt ("open") datagrams. A subkey is derived
 * for each sender and session (one run of its process), so a counter suffices as the nonce: no two datagrams use the
 * same key and counter.
 */
import { createSecretKey, hkdfSync, type KeyObject } from "node:crypto";
import type { NodeId } from "@ferrite/raft";
import type { ProbeKey } from "../../engine/membership/membership-ports.ts";
import { KEY_KEPT_MS, KEY_SETTLE_MS, KEYS_MAX } from "./limits.ts";
import { idBytes } from "./message.ts";

const KEY_BYTES = 32;
const KEY_ID_BYTES = 4;

interface Derived {
  readonly session: string;
  readonly key: KeyObject;
}

/** A cluster key and its derived subkeys. */
export class ClusterKey {
  readonly term: number;
  readonly serial: number;
  /** Identifies the key to the receiver without revealing the secret. */
  readonly id: number;
  readonly sinceMs: number;
  readonly #secret: KeyObject;
  readonly #derived = new Map<NodeId, Derived>();

  constructor({ term, serial, secret }: ProbeKey, sinceMs: number) {
    this.term = term;
    this.serial = serial;
    this.sinceMs = sinceMs;
    this.#secret = createSecretKey(secret);
    const id = hkdfSync("sha256", this.#secret, "", "ferrite probes: id", KEY_ID_BYTES);
    this.id = Buffer.from(id).readUInt32LE(0);
  }

  /** The subkey with which `sender` seals in this session. */
  of(sender: NodeId, session: string): KeyObject {
    const known = this.#derived.get(sender);
    if (known?.session === session) return known.key;
    const salt = Buffer.concat([idBytes(sender), Buffer.from(session, "hex")]);
    const bytes = hkdfSync("sha256", this.#secret, salt, "ferrite probes: sender", KEY_BYTES);
    const key = createSecretKey(Buffer.from(bytes));
    this.#derived.set(sender, { session, key });
    return key;
  }
}

export class KeyRing {
  /** Newest first. */
  #keys: readonly ClusterKey[] = [];
  /** Keys from members that are not yet known as the leader. This node may learn of the election a moment later. */
  readonly #offered = new Map<NodeId, ProbeKey>();

  get newest(): ClusterKey | null {
    return this.#keys.at(0) ?? null;
  }

  /** Memory is bounded, because only members can send on the links. */
  offer(from: NodeId, key: ProbeKey): void {
    this.#offered.set(from, key);
  }

  /** Adopts the key offered by the leader of this term, and no other. Returns true if the key is new. */
  follow(leader: NodeId | null, term: number, nowMs: number): boolean {
    const offered = leader === null ? undefined : this.#offered.get(leader);
    if (offered === undefined || offered.term !== term) return false;
    this.#offered.clear();
    return this.add(offered, nowMs);
  }

  add(key: ProbeKey, nowMs: number): boolean {
    const newest = this.newest;
    if (newest !== null && !isLater(key, newest)) return false;
    this.#keys = [new ClusterKey(key, nowMs), ...this.#keys].slice(0, KEYS_MAX);
    return true;
  }

  /** The newest key that the other members have had time to receive, else the oldest. Null without any key. */
  sealing(nowMs: number): ClusterKey | null {
    return (
      this.#keys.find(({ sinceMs }) => nowMs - sinceMs >= KEY_SETTLE_MS) ??
      this.#keys.at(-1) ??
      null
    );
  }

  /** The key with this ID, or null if it is unknown or was superseded more than `KEY_KEPT_MS` ago. */
  opening(id: number, nowMs: number): ClusterKey | null {
    const at = this.#keys.findIndex((key) => key.id === id);
    if (at < 0) return null;
    const isKept = at === 0 || nowMs - this.#keys[at - 1].sinceMs < KEY_KEPT_MS;
    return isKept ? this.#keys[at] : null;
  }
}

function isLater(key: ProbeKey, than: ClusterKey): boolean {
  return key.term > than.term || (key.term === than.term && key.serial > than.serial);
}
