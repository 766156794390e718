/** A network in which a scenario passes, drops or holds each message. */
import type { PeerPayload } from "@ferrite/node/simulation";
import { VirtualNetwork } from "../../world/virtual-network.ts";

/** Decides the fate of one message. `from` and `to` are node ids, and "hold" keeps the message until it is released. */
export type Ruling = (from: string, to: string, payload: PeerPayload) => "pass" | "drop" | "hold";
/** Intercepts a message. Calling `send`, now or later, hands it to the network. */
export type Diversion = (from: string, to: string, payload: PeerPayload, send: () => void) => void;

interface Held {
  readonly from: string;
  readonly to: string;
  readonly payload: PeerPayload;
  readonly send: () => void;
}

export class ScriptedNetwork extends VirtualNetwork {
  #divert: Diversion = (_from, _to, _payload, send) => send();
  #held: Held[] = [];

  get heldCount(): number {
    return this.#held.length;
  }

  /** Returns the held messages between the selected nodes. */
  held(which: (from: string, to: string) => boolean): PeerPayload[] {
    return this.#held.filter(({ from, to }) => which(from, to)).map(({ payload }) => payload);
  }

  /** Replaces the previous rule or diversion. */
  rule(ruling: Ruling): void {
    this.divert((from, to, payload, send) => {
      const verdict = ruling(from, to, payload);
      if (verdict === "pass") send();
      else if (verdict === "hold") this.#held.push({ from, to, payload, send });
    });
  }

  divert(diversion: Diversion): void {
    this.#divert = diversion;
  }

  /** Passes all further messages. Held messages stay held. */
  passAll(): void {
    this.divert((_from, _to, _payload, send) => send());
  }

  /** Sends the held messages in their original order. */
  release(): void {
    this.releaseSome(() => true);
  }

  releaseSome(which: (from: string, to: string, payload: PeerPayload) => boolean): void {
    const held = this.#held;
    this.#held = held.filter(({ from, to, payload }) => !which(from, to, payload));
    for (const message of held) {
      if (!this.#held.includes(message)) message.send();
    }
  }

  /** Drops the held messages. */
  forget(): void {
    this.#held = [];
  }

  override transport(from: string): ReturnType<VirtualNetwork["transport"]> {
    return {
      ...super.transport(from),
      send: (to, payload) => {
        const frame = this.encode(from, payload);
        this.#divert(from, to, payload, () => void this.send(from, to, payload, frame));
        return true;
      },
    };
  }
}
