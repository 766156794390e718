/**
 * The bootstrap rule, which ensures that only one cluster is formed. It is pure: hellos go in, and a decision comes out.
 *
 *   every expected name was heard, none is formed     -> promise the cluster id that follows from (name, node id)s
 *   every expected name promised that same id         -> form it: persist it, then announce it
 *   this node is not expected                         -> seek a cluster that is formed, and form nothing
 *   a formed cluster lists this node ID               -> adopt its genesis
 *   a formed cluster does not list it                 -> ask to join, and form nothing
 *   a name comes with another disk after a promise    -> reset, and collect hellos again
 *
 * Hearing from all expected nodes is not enough. A node may remember a peer's hello from before that peer formed a cluster, and combine
 * it with a third node's new disk. So each node promises one cluster ID, and keeps that promise until it restarts or resets. Two
 * clusters that share a disk would need its promise for both, the older one first. The node then either persisted the older cluster and
 * never promises again, or forgot everything and collects new hellos, in which every surviving disk of the older cluster is either
 * formed or part of neither. This assumes that a name has one disk at a time, and that a discarded disk never returns.
 *
 * A joining node adopts a cluster only when a member lists it, which means that a quorum has committed its membership. A single stale
 * disk therefore cannot bind a new one. If all expected nodes lose their disks at once, they form a new cluster even if the old one
 * survives elsewhere, unless a `founded-file` has taken them off the expected names.
 */
import type { HintedMember } from "../codec/hello.ts";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import { genesisOf } from "./genesis.ts";

/**
 * The bootstrap state from a node's latest hello (handshake frame). The genesis is a formed cluster's ID and initial
 * members.
 */
export interface BootstrapReport {
  readonly member: Member;
  readonly promise: string | null;
  readonly genesis: Genesis | null;
  /** The current members according to that node. Null means those of the genesis. */
  readonly members: readonly Pick<HintedMember, "id" | "name">[] | null;
}

export type BootstrapDecision =
  /** This node is not a founder (one of the expected nodes), and waits for those to form the cluster. */
  | { readonly kind: "seek" }
  /** Some expected nodes have not been heard from or have not promised. */
  | {
      readonly kind: "wait";
      readonly missing: readonly string[];
      readonly unpromised: readonly string[];
    }
  /** All founders promised the same cluster ID. Persist the genesis. */
  | { readonly kind: "form"; readonly genesis: Genesis }
  /** An existing cluster lists this node as a member. Persist its genesis. */
  | { readonly kind: "adopt"; readonly genesis: Genesis }
  /** An existing cluster does not know this name, or knows it with another node ID. The node must ask to join. */
  | {
      readonly kind: "ask";
      readonly clusterId: string;
      readonly registeredId: string | null;
      /** The cluster's member names and (below) the subset that has responded. Joining needs a quorum. */
      readonly members: readonly string[];
      readonly heard: readonly string[];
    }
  /** Two peers are members of different clusters. */
  | { readonly kind: "conflict"; readonly clusterIds: readonly string[] }
  /** Discard all hellos and the promise, close all links, and start over. */
  | { readonly kind: "reset"; readonly changedName: string };

export class BootstrapState {
  readonly #self: Member;
  readonly #clusterToken: string;
  readonly #expectedNames: readonly string[];
  #reports = new Map<string, BootstrapReport>();
  /** The only cluster ID that this node may form. It is sent in the hello. */
  promise: string | null = null;
  #changedName: string | null = null;

  /** The node is a founder only if `expectedNames` includes its own name. */
  constructor(options: {
    readonly self: Member;
    readonly clusterToken: string;
    readonly expectedNames: readonly string[];
  }) {
    this.#self = options.self;
    this.#clusterToken = options.clusterToken;
    this.#expectedNames = [...new Set(options.expectedNames)].toSorted();
  }

  /** Records a report from a peer whose cluster token and name have been verified. */
  observe(report: BootstrapReport): void {
    const name = report.member.name;
    const before = this.#reports.get(name);
    if (this.promise !== null && before !== undefined && before.member.id !== report.member.id) {
      this.#changedName = name;
    }
    this.#reports.set(name, report);
  }

  /** Returns the next action. It may set `promise`, which the caller must then announce. */
  decide(): BootstrapDecision {
    const formed = this.#decideFormed();
    if (formed !== null) {
      return formed;
    }
    if (!this.#expectedNames.includes(this.#self.name)) {
      return { kind: "seek" };
    }
    if (this.#changedName !== null) {
      return { kind: "reset", changedName: this.#changedName };
    }
    const missing = this.#expectedNames.filter(
      (name) => name !== this.#self.name && !this.#reports.has(name),
    );
    if (missing.length > 0) {
      return { kind: "wait", missing, unpromised: [] };
    }
    const others = this.#expectedNames.flatMap((name) =>
      name === this.#self.name ? [] : (this.#reports.get(name) ?? []),
    );
    const genesis = genesisOf(this.#clusterToken, [this.#self, ...others.map((r) => r.member)]);
    this.promise ??= genesis.clusterId;
    if (this.promise !== genesis.clusterId) {
      // `observe` detects every change of node ID after a promise, so this is a bug that could split the cluster.
      throw new Error(
        `promised cluster ${this.promise}, but the members make ${genesis.clusterId}`,
      );
    }
    const unpromised = others
      .filter((report) => report.promise !== genesis.clusterId)
      .map((report) => report.member.name);
    return unpromised.length > 0
      ? { kind: "wait", missing: [], unpromised }
      : { kind: "form", genesis };
  }

  /** Returns to the initial state, after a `reset` decision. */
  reset(): void {
    this.#reports = new Map();
    this.promise = null;
    this.#changedName = null;
  }

  #decideFormed(): BootstrapDecision | null {
    const formed = [...this.#reports.values()].filter((report) => report.genesis !== null);
    const ids = new Set(formed.map((report) => report.genesis?.clusterId ?? ""));
    if (ids.size > 1) {
      return { kind: "conflict", clusterIds: [...ids].toSorted() };
    }
    let registeredId: string | null = null;
    const names = new Set<string>();
    for (const { genesis, members } of formed) {
      if (genesis === null) continue;
      const listed = members ?? genesis.members;
      for (const { name } of listed) names.add(name);
      if (listed.some(({ id, name }) => id === this.#self.id && name === this.#self.name)) {
        return { kind: "adopt", genesis };
      }
      registeredId ??= listed.find((member) => member.name === this.#self.name)?.id ?? null;
    }
    const [clusterId] = ids;
    if (clusterId === undefined) return null;
    const heard = formed.map(({ member }) => member.name).filter((name) => names.has(name));
    return { kind: "ask", clusterId, registeredId, members: [...names].toSorted(), heard };
  }
}
