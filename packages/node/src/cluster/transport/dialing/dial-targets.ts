/**
 * Decides which nodes are this node's peers, from three sources:
 *
 *   the table       the replicated member table, or the genesis until the replica supplies it
 *   configuration   the configured peers, and the nodes found at the seeds
 *   vouchers        the member lists in the hellos of trusted peers
 *
 * The member table is authoritative. The other sources matter when it is stale, because the node was down during a membership change or
 * has only the genesis. Such a node could never catch up from a leader that it refuses. A name that is configured, or that a trusted
 * peer lists as a member, is therefore trusted to claim membership, if its certificate proves the name.
 */
import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "@ferrite/raft";
import type { LinkedMembers } from "../../../engine/membership/membership-ports.ts";
import type { KnownAddresses } from "./dial-addresses.ts";
import { MEMBERS_MAX, type HintedMember } from "../codec/hello.ts";
import type { Genesis, Member, NodeIdentity } from "../../../engine/membership/member.ts";

/** One peer to have links with. */
export interface LinkTarget {
  readonly name: string;
  /** The node ID in the member table, or null if the table does not list this name. */
  readonly id: NodeId | null;
  readonly addresses: KnownAddresses;
  /** Whether the peer is configured but unknown to the cluster. */
  readonly isUnknownPeer: boolean;
}

const NO_MEMBERS: LinkedMembers = { members: [], welcome: [], removed: [], featureLevel: 0 };

export class DialTargets {
  readonly #self: NodeIdentity;
  readonly #configured: ReadonlyMap<string, string>;
  /**
   * The founders (nodes configured to bootstrap the cluster together) and the nodes found at the seeds, by name. The
   * value is the node ID if the node claimed membership.
   */
  readonly #found: Map<string, NodeId | null>;
  #linked: LinkedMembers = NO_MEMBERS;
  #byName: ReadonlyMap<string, Member> = new Map();
  #byId: ReadonlyMap<NodeId, Member> = new Map();
  #removed: ReadonlySet<NodeId> = new Set();
  /** The member lists that peers have reported, by the reporter's name. */
  readonly #vouched = new Map<string, readonly HintedMember[]>();
  #trusted: ReadonlySet<string>;

  constructor(
    self: NodeIdentity,
    peers: readonly { readonly name: string; readonly address: string }[],
    founders: readonly string[] = [],
  ) {
    this.#self = self;
    this.#configured = new Map(peers.map(({ name, address }) => [name, address]));
    this.#found = new Map(founders.map((name) => [name, null]));
    this.#trusted = this.#namesTrusted();
  }

  /** All members in the table, including this node if it is one. */
  get members(): readonly Member[] {
    return this.#linked.members;
  }

  /** The level that the cluster has reached. */
  get featureLevel(): number {
    return this.#linked.featureLevel;
  }

  get isBehind(): boolean {
    return this.#linked.isBehind === true;
  }

  /** Uses the genesis (the cluster's initial members) until the replica supplies the table. */
  begin(genesis: Genesis): void {
    this.set({ ...NO_MEMBERS, members: genesis.members, isBehind: true });
  }

  set(linked: LinkedMembers): void {
    this.#linked = linked;
    const before = this.#byName;
    this.#byName = new Map(linked.members.map((member) => [member.name, member]));
    this.#byId = new Map(linked.members.map((member) => [member.id, member]));
    this.#removed = new Set(linked.removed);
    // Stop looking for former members. A joining node is an exception: until it has replayed its own addition, it sees earlier node IDs
    // of a name leave, so it goes by the ID. Other nodes do not rely on the ID alone, because it is only the responder's claim.
    const isNewcomer = !this.#byId.has(this.#self.id);
    for (const [name, id] of this.#found) {
      const hasNameLeft = before.has(name) && !this.#byName.has(name);
      const isGone = id === null ? hasNameLeft : this.isRemoved(id) || (hasNameLeft && !isNewcomer);
      if (isGone) this.#found.delete(name);
    }
    this.#trusted = this.#namesTrusted();
  }

  /** Records a trusted peer's member list. Returns true if it has changed. */
  vouch(voucher: string, members: readonly HintedMember[]): boolean {
    const before = this.#vouched.get(voucher) ?? [];
    if (isDeepStrictEqual(before, members)) return false;
    this.#vouched.set(voucher, members);
    this.#trusted = this.#namesTrusted();
    return true;
  }

  /**
   * Records a node that responded at a seed address with a certificate for `name`. Returns true if the name is newly trusted.
   * @param id its node ID, if it claims to be a member
   */
  find(name: string, id: NodeId | null): boolean {
    const isChange = !this.#trusted.has(name);
    if (id === null && !isChange) return false;
    if (!this.#found.has(name) && this.#found.size >= TRUSTED_MAX) return false;
    this.#found.set(name, id);
    this.#trusted = this.#namesTrusted();
    return isChange;
  }

  named(name: string): Member | undefined {
    return this.#byName.get(name);
  }

  withId(id: NodeId): Member | undefined {
    return this.#byId.get(id);
  }

  isRemoved(id: NodeId): boolean {
    return this.#removed.has(id);
  }

  /** Whether a node with this name may claim to be a member. */
  isTrusted(name: string): boolean {
    return this.#trusted.has(name);
  }

  /** Whether a node with this name may ask to join. */
  isWelcome(name: string): boolean {
    const { welcome } = this.#linked;
    return welcome === "anybody" || welcome.includes(name);
  }

  /** The peers to keep links with, excluding this node. */
  targets(): readonly LinkTarget[] {
    const isFormed = this.#linked.members.length > 0;
    return [...this.#trusted].map((name): LinkTarget => {
      const member = this.#byName.get(name);
      const vouched = this.#vouchedAddresses(name);
      return {
        name,
        id: member?.id ?? null,
        addresses: {
          configured: this.#configured.get(name) ?? null,
          others: member === undefined ? vouched : [member.peerAddress, ...vouched],
        },
        isUnknownPeer: isFormed && member === undefined && vouched.length === 0,
      };
    });
  }

  #vouchedAddresses(name: string): readonly string[] {
    return [...this.#vouched.keys()]
      .filter((voucher) => this.#trusted.has(voucher))
      .flatMap((voucher) => this.#vouchedBy(voucher))
      .filter((member) => member.name === name)
      .map((member) => member.peerAddress);
  }

  /** Ignores removed node IDs, because a peer that has left never retracts its report. */
  #vouchedBy(voucher: string): readonly HintedMember[] {
    return (this.#vouched.get(voucher) ?? []).filter(({ id }) => !this.#removed.has(id));
  }

  /** Trust is transitive: it covers the configured, listed and discovered names, and every name that they vouch for. */
  #namesTrusted(): ReadonlySet<string> {
    const trusted = new Set([
      ...this.#byName.keys(),
      ...this.#configured.keys(),
      ...this.#found.keys(),
    ]);
    // Iterating over a Set also visits the elements that are added meanwhile.
    for (const name of trusted) {
      for (const member of this.#vouchedBy(name)) {
        if (trusted.size < TRUSTED_MAX) trusted.add(member.name);
      }
    }
    for (const voucher of this.#vouched.keys()) {
      if (!trusted.has(voucher)) this.#vouched.delete(voucher);
    }
    trusted.delete(this.#self.name);
    return trusted;
  }
}

/** Bounds the names that hellos can introduce. It is enough for the old and the new members of a complete replacement. */
const TRUSTED_MAX = 4 * MEMBERS_MAX;
