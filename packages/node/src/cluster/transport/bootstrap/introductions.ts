/** What the members say of their gossip on their links, each for itself, for as long as the table names them. */
import type { NodeId } from "@ferrite/raft";
import type {
  GossipIntroduction,
  IntroducedMember,
} from "../../../engine/membership/gossip-ports.ts";
import type { NodeIdentity } from "../../../engine/membership/member.ts";

/** Names whose word is kept: more than the links of a node have peers. */
const SAID_MAX = 256;

export class Introductions {
  readonly #selfId: NodeId;
  /** By name, as a name has one disk at a time; the latest last. Of nodes that the table may not name yet, too. */
  readonly #said = new Map<string, { readonly id: NodeId; readonly own: GossipIntroduction }>();
  readonly #listeners: ((members: readonly IntroducedMember[]) => void)[] = [];
  #members: readonly NodeIdentity[] = [];
  #told = "";

  constructor(selfId: NodeId) {
    this.#selfId = selfId;
  }

  /** A peer whose certificate proved its name says this of itself. */
  hear({ id, name }: NodeIdentity, own: GossipIntroduction | null): void {
    this.#said.delete(name);
    if (own !== null) this.#said.set(name, { id, own });
    for (const oldest of this.#said.keys()) {
      if (this.#said.size <= SAID_MAX) break;
      this.#said.delete(oldest);
    }
    this.#tell();
  }

  /** Who the members are by the table. */
  follow(members: readonly NodeIdentity[]): void {
    this.#members = members;
    this.#tell();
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

  /** Hellos are said again for many reasons; only what is new goes on. */
  #tell(): void {
    const introduced = this.#introduced();
    const text = JSON.stringify(introduced);
    if (text === this.#told) return;
    this.#told = text;
    for (const listener of this.#listeners) listener(introduced);
  }
}
