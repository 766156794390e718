/**
 * The leader's part in the key of the datagrams: a new one when it takes office, at an interval, and when somebody has left the
 * cluster; handed to the members over their mutual-TLS links and written nowhere. Without a leader the last one stays.
 */
import type { NodeId } from "@ferrite/raft";
import {
  PROBE_SECRET_BYTES,
  type ProbeKey,
  type ProbeLinks,
} from "../../engine/membership/probe-links.ts";
import type { KeyRing } from "./key-ring.ts";
import { KEY_INTERVAL_MS, KEY_REPEAT_MS } from "./limits.ts";

export interface KeyRotationPorts {
  readonly links: Pick<ProbeLinks, "sendProbeKey" | "probeContactOf">;
  randomBytes(count: number): Buffer;
}

interface Handed {
  /** The life of the member that was given it: the next one has forgotten it. */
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

  /** While this node leads `term`; `members` are all others. */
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

  /** Another node leads, or nobody. */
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

  /** Again after a while: a link that broke may have lost it. */
  #handOut(to: NodeId, nowMs: number): void {
    const session = this.#ports.links.probeContactOf(to)?.session;
    if (this.#key === null || session === undefined) return;
    const handed = this.#handed.get(to);
    if (handed?.session === session && nowMs - handed.atMs < KEY_REPEAT_MS) return;
    if (this.#ports.links.sendProbeKey(to, this.#key))
      this.#handed.set(to, { session, atMs: nowMs });
  }
}
