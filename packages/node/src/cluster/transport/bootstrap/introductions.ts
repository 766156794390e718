/** The gossip key and address that each member announces in its hello. They are reported while the member table lists it. */
import type { NodeId } from "@ferrite/raft";
import type {
  GossipIntroduction,
  IntroducedMember,
} from "../../../engine/membership/membership-ports.ts";
import type { NodeIdentity } from "../../../engine/membership/member.ts";

/** The most names that are remembered, which is more than a node can have peers. */
const SAID_MAX = 256;

export class Introductions {
  readonly #selfId: NodeId;
  /** Keyed by name, because a name has one node ID at a time, with the newest last. Includes nodes that the table does not list yet. */
  readonly #said = new Map<string, { readonly id: NodeId; readonly own: GossipIntroduction }>();
  readonly #listeners: ((members: readonly IntroducedMember[]) => void)[] = [];
  #members: readonly NodeIdentity[] = [];
  #reported = "";

  constructor(selfId: NodeId) {
    this.#selfId = selfId;
  }

  /** Records the introduction of a peer whose certificate has proved its name. */
  observe({ id, name }: NodeIdentity, own: GossipIntroduction | null): void {
    this.#said.delete(name);
    if (own !== null) this.#said.set(name, { id, own });
    for (const oldest of this.#said.keys()) {
      if (this.#said.size <= SAID_MAX) break;
      this.#said.delete(oldest);
    }
    this.#notify();
  }

  /** Sets the current members from the member table. */
  follow(members: readonly NodeIdentity[]): void {
    this.#members = members;
    this.#notify();
  }

  listen(listener: (members: readonly IntroducedMember[]) => void): void {
    this.#listeners.push(listener);
    listener(this.#introduced());
  }

  #introduced(): readonly IntroducedMember[] {
    return this.#members
      .filter(({ id }) => id !== this.#selfId)
      .map(({ id, name }) => {
        const said = this.#said.get(name);
        return { id, name, introduction: said?.id === id ? said.own : null };
      });
  }

  /** Notifies the listeners only of changes, because hellos are repeated for many reasons. */
  #notify(): void {
    const introduced = this.#introduced();
    const text = JSON.stringify(introduced);
    if (text === this.#reported) return;
    this.#reported = text;
    for (const listener of this.#listeners) listener(introduced);
  }
}
