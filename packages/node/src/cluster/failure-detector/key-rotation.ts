/**
 * Rotates the datagram key on the leader: at the start of its term, at an interval, and when a member leaves. The key is distributed over
 * the mutual-TLS links and never stored. Without a leader, the last key stays in use.
 */
import type { NodeId } from "@ferrite/raft";
import {
  PROBE_SECRET_BYTES,
  type ProbeKey,
  type ProbeLinks,
} from "../../engine/membership/membership-ports.ts";
import type { KeyRing } from "./key-ring.ts";
import { KEY_INTERVAL_MS, KEY_REPEAT_MS } from "./limits.ts";

export interface KeyRotationPorts {
  readonly links: Pick<ProbeLinks, "sendProbeKey" | "probeContactOf">;
  randomBytes(count: number): Buffer;
}

interface Handed {
  /** The member's session when it received the key. A restarted member needs the key again. */
  readonly session: string;
  readonly atMs: number;
}

export class KeyRotation {
  readonly #ring: KeyRing;
  readonly #ports: KeyRotationPorts;
  #key: ProbeKey | null = null;
  #madeAtMs = 0;
  #holders: ReadonlySet<NodeId> = new Set();
  readonly #handed = new Map<NodeId, Handed>();

  constructor(ring: KeyRing, ports: KeyRotationPorts) {
    this.#ring = ring;
    this.#ports = ports;
  }

  /** Called periodically while this node leads `term`. `members` excludes this node. */
  lead(term: number, members: readonly NodeId[], nowMs: number): void {
    const wanted = new Set(members);
    const hasLeft = [...this.#holders].some((id) => !wanted.has(id));
    const key = this.#key;
    if (key?.term !== term || hasLeft || nowMs - this.#madeAtMs >= KEY_INTERVAL_MS) {
      this.#make(term, key?.term === term ? key.serial + 1 : 1, nowMs);
    }
    this.#holders = wanted;
    for (const id of wanted) this.#handOut(id, nowMs);
  }

  /** Called while this node does not lead. */
  leave(): void {
    this.#key = null;
    this.#holders = new Set();
    this.#handed.clear();
  }

  #make(term: number, serial: number, nowMs: number): void {
    this.#key = { term, serial, secret: this.#ports.randomBytes(PROBE_SECRET_BYTES) };
    this.#madeAtMs = nowMs;
    this.#handed.clear();
    this.#ring.add(this.#key, nowMs);
  }

  /** Resends the key periodically, because a broken link may have lost it. */
  #handOut(to: NodeId, nowMs: number): void {
    const session = this.#ports.links.probeContactOf(to)?.session;
    if (this.#key === null || session === undefined) return;
    const handed = this.#handed.get(to);
    if (handed?.session === session && nowMs - handed.atMs < KEY_REPEAT_MS) return;
    if (this.#ports.links.sendProbeKey(to, this.#key))
      this.#handed.set(to, { session, atMs: nowMs });
  }
}
