/**
 * Who is let in: members, and of them nobody who sends too much. libp2p asks at the end of the handshake, when the other side
 * has proved its key, and before anything else is read.
 */
import type { ConnectionGater, PeerId } from "@libp2p/interface";
import { FLOOD_PENALTY_MS } from "../limits.ts";
import { keyOf } from "./peer-keys.ts";

export class MemberGate implements ConnectionGater {
  strangersRefused = 0;
  #speakers: ReadonlySet<string> = new Set();
  /** Until when, by key. */
  readonly #punished = new Map<string, number>();

  follow(speakers: ReadonlySet<string>): void {
    this.#speakers = speakers;
    for (const key of this.#punished.keys()) {
      if (!speakers.has(key)) this.#punished.delete(key);
    }
  }

  isSpeaker(key: string | null): key is string {
    return key !== null && this.#speakers.has(key);
  }

  punish(key: string): void {
    this.#punished.set(key, performance.now() + FLOOD_PENALTY_MS);
  }

  isPunished(key: string): boolean {
    return (this.#punished.get(key) ?? 0) > performance.now();
  }

  // libp2p takes the functions out of the object: they have to be its own.
  readonly denyDialPeer = (peer: PeerId): boolean => !this.#admits(peer);
  readonly denyOutboundEncryptedConnection = (peer: PeerId): boolean => !this.#admits(peer);
  readonly denyInboundEncryptedConnection = (peer: PeerId): boolean => {
    if (this.#admits(peer)) return false;
    if (!this.isSpeaker(keyOf(peer))) this.strangersRefused++;
    return true;
  };

  #admits(peer: PeerId): boolean {
    const key = keyOf(peer);
    return this.isSpeaker(key) && !this.isPunished(key);
  }
}
