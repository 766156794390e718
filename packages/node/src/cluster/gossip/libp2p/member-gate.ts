/**
 * Admits only members that are not banned for flooding. libp2p calls the gate after the peer has proved its key in the
 * handshake, and before it reads anything else.
 */
import type { ConnectionGater, PeerId } from "@libp2p/interface";
import { FLOOD_PENALTY_MS } from "../limits.ts";
import { keyOf } from "./peer-keys.ts";

export class MemberGate implements ConnectionGater {
  strangersRefused = 0;
  #speakers: ReadonlySet<string> = new Set();
  /** The end of each ban, by key. */
  readonly #bannedUntilMs = new Map<string, number>();

  follow(speakers: ReadonlySet<string>): void {
    this.#speakers = speakers;
    for (const key of this.#bannedUntilMs.keys()) {
      if (!speakers.has(key)) this.#bannedUntilMs.delete(key);
    }
  }

  isSpeaker(key: string | null): key is string {
    return key !== null && this.#speakers.has(key);
  }

  ban(key: string): void {
    this.#bannedUntilMs.set(key, performance.now() + FLOOD_PENALTY_MS);
  }

  isBanned(key: string): boolean {
    return (this.#bannedUntilMs.get(key) ?? 0) > performance.now();
  }

  // These are arrow functions, because libp2p calls them without `this`.
  readonly denyDialPeer = (peer: PeerId): boolean => !this.#admits(peer);
  readonly denyOutboundEncryptedConnection = (peer: PeerId): boolean => !this.#admits(peer);
  readonly denyInboundEncryptedConnection = (peer: PeerId): boolean => {
    if (this.#admits(peer)) return false;
    if (!this.isSpeaker(keyOf(peer))) this.strangersRefused++;
    return true;
  };

  #admits(peer: PeerId): boolean {
    const key = keyOf(peer);
    return this.isSpeaker(key) && !this.isBanned(key);
  }
}
