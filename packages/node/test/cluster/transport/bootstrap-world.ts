/**
 * A seeded simulation of forming and joining a cluster, with broken and one-way links, crashes and replaced disks. It
 * drives the real BootstrapState as formation.ts does: hellos are ordered per link, disk writes are slow, and a crash
 * loses all memory. membership-model.ts models the committed membership.
 */
import { numberedNames } from "../../../src/config/founders.ts";
import { BootstrapState } from "../../../src/cluster/transport/bootstrap/bootstrap.ts";
import type { BootstrapReport } from "../../../src/cluster/transport/bootstrap/bootstrap.ts";
import { genesisOf } from "../../../src/cluster/transport/bootstrap/genesis.ts";
import type { Genesis, Member } from "../../../src/engine/membership/member.ts";
import { MembershipModel } from "./membership-model.ts";

const FOUNDERS = ["a", "b", "c"];
const LATE_JOINERS = ["d", "e"];
/** Probability of a seed lookup in each step. */
const SEED_LOOKUP_PROBABILITY = 0.05;
/** The names of the nodes. The first three are meant to form the cluster. */
const NUMBERED = ["n-0", "n-1", "n-2", "n-3", "n-4", "n-5"];
const TOKEN = "token";
const HEALING_ROUNDS = 40;

interface Node {
  readonly name: string;
  id: string;
  /** The genesis (the cluster's initial member list) that is on disk. */
  genesis: Genesis | null;
  /** The genesis being written, which a crash loses. */
  writing: Genesis | null;
  /** Null while the process is down. */
  state: BootstrapState | null;
  /** Counts starts. A link belongs to one process at each end. */
  life: number;
  /** The latest configuration version that the node has. */
  version: number;
  /** Names of the nodes that it has discovered. */
  found: Set<string>;
  expected: readonly string[];
}

/** One direction of a link, with its hellos in flight. */
interface Link {
  readonly from: Node;
  readonly to: Node;
  readonly fromLife: number;
  readonly toLife: number;
  readonly queue: BootstrapReport[];
}

export interface WorldOptions {
  /** If true, there are only three nodes and any disk may be lost. Otherwise a majority of disks always survives. */
  readonly wild: boolean;
  /** A deliberate bug: nodes form a cluster from the last hellos that they received, without exchanging promises. */
  readonly ignorePromises?: boolean;
  /**
   * Nodes discover each other from the seeds, a random half per lookup. "byName" derives the founding members from the names.
   * "byCount" is a deliberate bug that takes the nodes found first.
   */
  readonly founders?: "byName" | "byCount";
  /** Nodes have a `founded-file`, which survives the loss of a disk. "ignored" is a deliberate bug. */
  readonly foundedFile?: "obeyed" | "ignored";
}

export class BootstrapWorld {
  readonly #random: () => number;
  readonly #options: WorldOptions;
  readonly #nodes: readonly Node[];
  readonly #clusters = new Map<string, MembershipModel>();
  /** Each genesis that a node has promised to form, by cluster ID. */
  readonly #promised = new Map<string, Genesis>();
  /** For each process, the member from which it last received a hello under each name. */
  readonly #lastHeard = new Map<BootstrapState, Map<string, Member>>();
  /** The blocked directions, as `from>to`. */
  readonly #cuts = new Set<string>();
  #links: Link[] = [];
  #diskNumber = 0;
  readonly counts = {
    wipedWhileForming: 0,
    wipedWhenFormed: 0,
    adopted: 0,
    resets: 0,
    asked: 0,
    admitted: 0,
    promoted: 0,
    cuts: 0,
  };

  constructor(seed: number, options: WorldOptions) {
    this.#random = randomFrom(seed);
    this.#options = options;
    const isFound = options.founders !== undefined;
    const names = options.wild ? FOUNDERS : [...FOUNDERS, ...LATE_JOINERS];
    const blank = { genesis: null, writing: null, state: null, life: 0, version: 0 };
    this.#nodes = (isFound ? NUMBERED : names).map((name) => ({
      name,
      id: this.#newDisk(),
      ...blank,
      found: new Set<string>(),
      expected: isFound
        ? (numberedNames(name, FOUNDERS.length) ?? [])
        : [...new Set([...FOUNDERS, name])],
    }));
  }

  /** Runs one random event. */
  disturb(): void {
    const node = this.#pick(this.#nodes);
    const other = this.#pick(this.#nodes);
    if (this.#options.founders !== undefined && this.#random() < SEED_LOOKUP_PROBABILITY)
      this.#look(node);
    const dice = this.#random();
    if (dice < 0.1) this.#start(node);
    else if (dice < 0.11) this.#stop(node);
    else if (dice < 0.125) this.#wipe(node);
    else if (dice < 0.13) this.#cut(node, other);
    else if (dice < 0.14) this.#cuts.delete(this.#pick([...this.#cuts, ""]));
    else if (dice < 0.3) this.#connect(node, other);
    else if (dice < 0.32 && this.#links.length > 0) this.#break(this.#pick(this.#links));
    else if (dice < 0.42) this.#finishWriting(node);
    else if (dice < 0.46) this.#catchUp(node);
    else if (dice < 0.5) this.#promote(node);
    else if (this.#links.length > 0) this.#deliver(this.#pick(this.#links));
  }

  /** Ends all faults and runs until the nodes reach a stable state. */
  heal(): void {
    this.#cuts.clear();
    for (const node of this.#nodes) {
      this.#start(node);
      for (const { name } of this.#nodes) node.found.add(name);
    }
    for (let round = 0; round < HEALING_ROUNDS; round++) {
      for (const from of this.#nodes) {
        for (const to of this.#nodes) {
          this.#connect(from, to);
        }
      }
      for (let busy = true; busy;) {
        busy = false;
        for (const link of this.#links) {
          busy = this.#deliver(link) || busy;
        }
      }
      for (const node of this.#nodes) {
        this.#finishWriting(node);
        this.#catchUp(node);
        this.#promote(node);
        // A joining node repeats its request (joinAskIntervalMs).
        this.#announce(node);
      }
    }
  }

  expectAtMostOneCluster(): void {
    const ids = this.#clusterIds();
    if (ids.size > 1) {
      throw new Error(`two clusters: ${[...ids].join(", ")}`);
    }
  }

  /** Expects one cluster, with every node as a voter if a quorum has survived. */
  expectConverged(): void {
    const [clusterId] = this.#clusterIds();
    const agreed = this.#clusters.get(clusterId ?? "");
    if (agreed === undefined) throw new Error("no cluster was formed");
    const disks = new Set(this.#nodes.map(({ id }) => id));
    if (!agreed.isMajority(disks)) {
      if (this.#options.wild) return;
      throw new Error("the majority of the cluster is gone, though it was never lost");
    }
    const voters = new Set(agreed.latest.voters.map(({ id }) => id));
    for (const node of this.#nodes) {
      if (node.genesis === null) throw new Error(`${node.name} is still out`);
      if (!voters.has(node.id)) throw new Error(`${node.name} is in, and counts for nothing`);
    }
  }

  /** Every founder loses its disk at once. */
  wipeFounders(): void {
    for (const node of this.#nodes) if (FOUNDERS.includes(node.name)) this.#wipe(node);
    this.#links = [];
  }

  /** Expects that a node has stored a cluster, and that none has ever stored another. */
  expectFoundedOnce(): void {
    if (this.#clusters.size !== 1) throw new Error(`${this.#clusters.size} clusters were founded`);
  }

  #clusterIds(): ReadonlySet<string> {
    return new Set(this.#nodes.flatMap((node) => node.genesis?.clusterId ?? []));
  }

  #start(node: Node): void {
    if (node.state === null) {
      node.state = new BootstrapState({
        self: memberOf(node),
        clusterToken: TOKEN,
        expectedNames: node.expected,
      });
      node.life++;
      this.#look(node);
    }
  }

  /** Looks up the seeds, gets a random half of the nodes and dials them. */
  #look(node: Node): void {
    if (this.#options.founders === undefined || node.state === null) return;
    // Like round-robin DNS with a limited response size.
    const first = Math.floor(this.#random() * this.#nodes.length);
    const answer = [...this.#nodes, ...this.#nodes].slice(first, first + FOUNDERS.length);
    node.found = new Set(answer.map(({ name }) => name));
    if (this.#options.founders === "byCount") this.#expectFound(node);
    for (const other of answer) this.#connect(node, other);
  }

  /** This is the deliberate bug that "byCount" enables. */
  #expectFound(node: Node): void {
    if (!node.found.has(node.name) || node.genesis !== null || node.writing !== null) return;
    if ((node.state?.promise ?? null) !== null) return;
    node.expected = [...node.found].toSorted();
    const options = { self: memberOf(node), clusterToken: TOKEN, expectedNames: node.expected };
    node.state = new BootstrapState(options);
  }

  #stop(node: Node): void {
    node.state = null;
    node.writing = null;
    for (const link of this.#links) {
      if (link.to === node) {
        this.#break(link);
      }
      // Messages from a dead process may still arrive, so its outbound links stay.
    }
  }

  #wipe(node: Node): void {
    if (!this.#mayLose(node)) return;
    if (node.genesis !== null) this.counts.wipedWhenFormed++;
    else if ((node.state?.promise ?? null) !== null) this.counts.wipedWhileForming++;
    this.#stop(node);
    node.id = this.#newDisk();
    node.genesis = null;
    node.version = 0;
  }

  /**
   * Whether every existing or possible cluster keeps its quorum without this disk. That includes clusters that nodes
   * may still form or adopt from hellos in flight.
   */
  #mayLose(node: Node): boolean {
    if (this.#options.wild) return true;
    const others = this.#nodes.filter((each) => each !== node);
    const disks = new Set(others.map(({ id }) => id));
    const onTheWay = this.#links.flatMap(({ queue }) => queue);
    const promises = [...others.map(({ state }) => state), ...onTheWay].map((x) => x?.promise);
    const possible = [
      ...others.map(({ genesis, writing }) => genesis ?? writing),
      ...onTheWay.map(({ genesis }) => genesis),
      ...promises.map((promise) => this.#promised.get(promise ?? "")),
    ].filter((genesis) => genesis !== null && genesis !== undefined);
    return possible.every((genesis) => this.#agreedBy(genesis).isMajority(disks));
  }

  #agreedBy(genesis: Genesis): MembershipModel {
    return this.#clusters.get(genesis.clusterId) ?? new MembershipModel(genesis.members);
  }

  #cut(from: Node, to: Node): void {
    if (from === to || this.#cuts.size >= this.#nodes.length) return;
    this.counts.cuts++;
    this.#cuts.add(`${from.name}>${to.name}`);
  }

  #reaches(from: Node, to: Node): boolean {
    return !this.#cuts.has(`${from.name}>${to.name}`);
  }

  #connect(from: Node, to: Node): void {
    if (from === to || from.state === null || to.state === null) return;
    if (this.#options.founders !== undefined && !from.found.has(to.name)) return;
    // A handshake needs both directions.
    if (!this.#reaches(from, to) || !this.#reaches(to, from)) return;
    if (this.#links.some((link) => link.from === from && link.to === to && isCurrent(link))) {
      return;
    }
    const lives = { fromLife: from.life, toLife: to.life };
    this.#links.push({ from, to, ...lives, queue: [this.#reportOf(from)] });
  }

  #break(link: Link): void {
    this.#links = this.#links.filter((each) => each !== link);
  }

  /** Delivers the link's oldest hello, and returns whether there was one. */
  #deliver(link: Link): boolean {
    if (!this.#reaches(link.from, link.to)) return false;
    const report = link.queue.shift();
    const { to } = link;
    if (report !== undefined && !to.found.has(report.member.name)) {
      to.found.add(report.member.name);
      this.#connect(to, link.from);
    }
    if (report === undefined) {
      if (!isCurrent(link)) {
        this.#break(link);
      }
      return false;
    }
    if (to.state === null || link.toLife !== to.life) return true;
    if (to.genesis !== null) {
      this.#reportJoinRequest(to, report);
    } else if (to.writing === null && !this.#expectsOthers(to, report)) {
      to.state.observe(report);
      this.#noteHeard(to.state, report.member);
      this.#decide(to, to.state);
    }
    return true;
  }

  /** Two unformed nodes that expect different clusters refuse each other (hello-check.ts). */
  #expectsOthers(to: Node, report: BootstrapReport): boolean {
    if (report.genesis !== null) return false;
    const theirs = this.#nodes.find(({ name }) => name === report.member.name)?.expected ?? [];
    return theirs.join() !== to.expected.join() || !theirs.includes(report.member.name);
  }

  /** A member receives a hello, and proposes to admit the sender if it is not a member. */
  #reportJoinRequest(member: Node, { member: asker, genesis }: BootstrapReport): void {
    const clusterId = member.genesis?.clusterId ?? "";
    const agreed = this.#clusters.get(clusterId);
    if (agreed === undefined || (genesis !== null && genesis.clusterId !== clusterId)) return;
    if (agreed.membersAt(agreed.version).some(({ id }) => id === asker.id)) return;
    // Ignore an old hello from a disk that has been replaced.
    if (!this.#nodes.some(({ id }) => id === asker.id)) return;
    this.counts.asked++;
    if (!agreed.admit(asker, this.#reachableFrom(member, clusterId))) return;
    this.counts.admitted++;
    member.version = agreed.version;
    this.#announce(member);
  }

  /** Ids of the cluster's nodes that can reach this node in both directions. */
  #reachableFrom(node: Node, clusterId: string): ReadonlySet<string> {
    const talking = this.#nodes.filter(
      (each) =>
        each.state !== null &&
        each.genesis?.clusterId === clusterId &&
        this.#reaches(node, each) &&
        this.#reaches(each, node),
    );
    return new Set(talking.map(({ id }) => id));
  }

  /** Replicates the log to a node that can reach a quorum. */
  #catchUp(node: Node): void {
    const clusterId = node.genesis?.clusterId ?? "";
    const agreed = this.#clusters.get(clusterId);
    if (node.state === null || agreed === undefined || node.version === agreed.version) return;
    if (!agreed.isMajority(this.#reachableFrom(node, clusterId))) return;
    node.version = agreed.version;
    this.#announce(node);
  }

  #promote(node: Node): void {
    const clusterId = node.genesis?.clusterId ?? "";
    const agreed = this.#clusters.get(clusterId);
    if (node.state === null || agreed === undefined) return;
    if (agreed.promote(node, this.#reachableFrom(node, clusterId))) this.counts.promoted++;
  }

  #decide(node: Node, state: BootstrapState): void {
    const promiseBefore = state.promise;
    let decision = state.decide();
    const careless = this.#options.ignorePromises === true;
    if (careless && decision.kind === "wait" && decision.missing.length === 0) {
      decision = { kind: "form", genesis: this.#whatWasHeard(node) };
    }
    if (state.promise !== null && state.promise !== promiseBefore) {
      this.#promised.set(state.promise, this.#whatWasHeard(node));
      this.#announce(node);
    }
    if (decision.kind === "form" || decision.kind === "adopt") {
      this.counts.adopted += decision.kind === "adopt" ? 1 : 0;
      node.writing = decision.genesis;
    } else if (decision.kind === "reset") {
      this.counts.resets++;
      state.reset();
      node.life++;
      for (const link of this.#links) {
        if (link.from === node || link.to === node) {
          this.#break(link);
        }
      }
    }
  }

  /**
   * Builds a genesis from the last hellos, even stale ones. A correct node only promises this genesis; with the deliberate bug, it
   * forms the cluster at once.
   */
  #whatWasHeard(node: Node): Genesis {
    const heard = this.#lastHeard.get(node.state as BootstrapState) ?? new Map<string, Member>();
    return genesisOf(TOKEN, [memberOf(node), ...heard.values()]);
  }

  #noteHeard(state: BootstrapState, member: Member): void {
    const heard = this.#lastHeard.get(state) ?? new Map<string, Member>();
    heard.set(member.name, member);
    this.#lastHeard.set(state, heard);
  }

  #finishWriting(node: Node): void {
    const genesis = node.writing;
    if (genesis === null) return;
    node.genesis = genesis;
    node.writing = null;
    if (this.#options.foundedFile === "obeyed") node.expected = [];
    if (!this.#clusters.has(genesis.clusterId)) {
      this.#clusters.set(genesis.clusterId, new MembershipModel(genesis.members));
    }
    this.#announce(node);
  }

  #announce(node: Node): void {
    if (node.state === null) return;
    for (const link of this.#links) {
      if (link.from === node && link.fromLife === node.life) {
        link.queue.push(this.#reportOf(node));
      }
    }
  }

  #reportOf(node: Node): BootstrapReport {
    const { genesis } = node;
    const agreed = this.#clusters.get(genesis?.clusterId ?? "");
    return {
      member: memberOf(node),
      promise: node.state?.promise ?? null,
      genesis,
      members: agreed === undefined ? null : agreed.membersAt(node.version),
    };
  }

  #pick<T>(list: readonly T[]): T {
    return list[Math.floor(this.#random() * list.length)];
  }

  #newDisk(): string {
    this.#diskNumber++;
    return `00000000-0000-4000-8000-${String(this.#diskNumber).padStart(12, "0")}`;
  }
}

function memberOf(node: Node): Member {
  return { id: node.id, name: node.name, peerAddress: "", clientAddress: "" };
}

function isCurrent(link: Link): boolean {
  return link.fromLife === link.from.life && link.toLife === link.to.life;
}

/** A seeded generator of numbers in [0, 1) (mulberry32). */
function randomFrom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
}
