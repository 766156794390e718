/**
 * One simulation, determined by its seed. In the safety phase, a cluster serves clients under faults and the invariants
 * hold at every step. In the liveness phase it is healed, every request ends and all nodes converge. Finally, the
 * oracle checks the clients' history.
 */
import { breakCommitRule } from "@ferrite/raft/testing";
import { Violation } from "../invariants/observer.ts";
import { ClientRecord } from "../oracle/client-record.ts";
import { checkRecord } from "../oracle/check-record.ts";
import { CacheClients } from "./answers/answer-clients.ts";
import { AtRestPart } from "./at-rest/at-rest-part.ts";
import { Bank } from "./bank.ts";
import { drawShape, type ClusterShape } from "./cluster-shape.ts";
import { Evictions } from "./evictions.ts";
import { Faults } from "./faults/faults.ts";
import { Prng } from "./prng.ts";
import { lateReplies } from "./late-replies.ts";
import * as progress from "./progress.ts";
import { PubSubWorkload } from "./pubsub-clients.ts";
import { QueueWorkers } from "./queue-workers.ts";
import { ReadLevels } from "./read-levels.ts";
import { Scheduler } from "./scheduler.ts";
import {
  usesPubSub,
  usesSemanticCache,
  type SimulationOptions,
  type SimulationResult,
} from "./simulation.ts";
import { checkDisks } from "./final-disks.ts";
import { finalValues } from "./final-values.ts";
import { SimClient } from "./sim-client.ts";
import type { SimNode } from "./sim-node.ts";
import { MembershipPart } from "./membership/membership-part.ts";
import { SimLinks } from "./membership/sim-links.ts";
import { nodeEvents } from "./node-events.ts";
import { NodeFactory } from "./node-factory.ts";
import { Versions } from "./versions.ts";
import { StateChecker } from "./state-checker.ts";
import { TieringPart } from "./tiering/tiering-part.ts";
import { drawTiering, nodeTiering } from "./tiering/tiering-shape.ts";
import { Tracer } from "./tracer.ts";
import { Watch } from "./watch.ts";
import { NO_CANARY, type Canary } from "./canary.ts";
import { UsersPart } from "./users-part.ts";
import { VirtualNetwork } from "./virtual-network.ts";
import { Workload } from "./workload.ts";

const SAFETY_MS = { low: 5000, high: 20_000 };
const CLIENTS = 4;
/** A healed cluster must finish all requests and converge within this time. */
const LIVENESS_MS = 60_000;
const POLL_MS = 20;
/** A rejected node retries its join after up to a minute. */
const MEMBERSHIP_MS = 180_000;
/**
 * After the faults, the cluster counts as recovered once all nodes have kept up for CAUGHT_UP_MS, or after SETTLE_MS at the
 * latest. Service is then observed for SERVICE_MS, and each reply is due within REPLY_MS.
 */
const CAUGHT_UP_MS = 500;
const SETTLE_MS = 5000;
const SERVICE_MS = 1600;
const REPLY_MS = 1000;

/** Separate random streams, so that one workload's draws do not affect the others. */
const AT_REST_STREAM = 0x5ea1;
const EVICTION_STREAM = 0xe71c;
const BANK_STREAM = 0xba4c;
const QUEUE_STREAM = 0x90b5;
const ANSWERS_STREAM = 0xa45e;
const LEVELS_STREAM = 0x1e7e;
const TIERING_STREAM = 0xc01d;
const PUBSUB_STREAM = 0x5b5c;

/** Only one simulation may run at a time in a process. */
export function simulate(options: SimulationOptions): Promise<SimulationResult> {
  return new World(options).run();
}

class World {
  readonly #options: SimulationOptions;
  readonly #canary: Canary;
  readonly #scheduler: Scheduler = new Scheduler();
  readonly #prng: Prng;
  readonly #network: VirtualNetwork;
  /** The nodes in service. The list changes with the membership. */
  readonly #nodes: SimNode[];
  readonly #clients: readonly SimClient[];
  readonly #levels: ReadLevels;
  readonly #record: ClientRecord = new ClientRecord();
  readonly #watch: Watch;
  readonly #tracer: Tracer;
  readonly #faults: Faults;
  readonly #workload: Workload;
  readonly #users: UsersPart;
  readonly #atRest: AtRestPart;
  readonly #membership: MembershipPart;
  readonly #versions: Versions;
  readonly #evictions: Evictions;
  readonly #bank: Bank;
  readonly #queue: QueueWorkers;
  readonly #pubsub: PubSubWorkload;
  readonly #answers: CacheClients;
  readonly #states: StateChecker;
  readonly #tiering: TieringPart | null;
  /** A separate generator for encryption at rest. */
  readonly #atRestPrng: Prng;
  readonly #shape: ClusterShape;
  /** Virtual length of the phase with faults. */
  readonly #safetyMs: number;
  readonly #problems: string[] = [];

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.#canary = options.canary ?? NO_CANARY;
    this.#tracer = new Tracer(this.#scheduler, options.onTrace);
    this.#prng = new Prng(options.seed);
    this.#atRestPrng = new Prng(AT_REST_STREAM * 0x100000000 + (options.seed >>> 0));
    const drawn = drawShape(this.#prng, this.#canary.commitOldTerm);
    const tiering = drawTiering(options.seed, drawn, this.#prng);
    this.#shape = tiering?.cluster ?? drawn;
    const reports = {
      count: (kind: string): void => this.#faults.count(kind),
      problem: (sentence: string): void => void this.#problems.push(sentence),
    };
    const cold = tiering && nodeTiering(tiering, reports);
    const safetyMs = this.#prng.between(SAFETY_MS.low, SAFETY_MS.high);
    this.#safetyMs = options.safetyMs ?? safetyMs;
    this.#network = new VirtualNetwork(this.#scheduler, this.#prng.fork());
    this.#watch = new Watch(this.#shape.genesis.members.map(({ id }) => id));
    this.#network.onSend = (from, payload, to) => {
      const node = this.#nodes.find(({ member }) => member.id === from);
      this.#watch.sent(node, to, payload);
      this.#faults.sent(from, payload);
    };
    this.#network.onBufferReleased = () => this.#faults.count("entry buffer released");
    this.#network.onDeliver = (from, to, payload, bytes) => {
      this.#tracer.delivered(from, to, payload, bytes);
      this.#watch.delivered(from, to, payload);
      this.#faults.delivered(to, payload);
    };
    const factory = new NodeFactory({
      shape: this.#shape,
      scheduler: this.#scheduler,
      network: this.#network,
      links: new SimLinks(this.#network),
      prng: this.#prng.fork(),
      atRestPrng: this.#atRestPrng.fork(),
      canary: this.#canary,
      tiering: cold,
      events: nodeEvents(this.#watch, this.#tracer, reports.problem, () => ({
        faults: this.#faults,
        users: this.#users,
        answers: this.#answers,
        levels: this.#levels,
        atRest: this.#atRest,
        membership: this.#membership,
      })),
      featureLevel: (name) => this.#versions.levelOf(name),
    });
    this.#nodes = factory.founders();
    /** Options for a workload with its own random stream. */
    const apart = (stream: number) => ({
      nodes: this.#nodes,
      scheduler: this.#scheduler,
      prng: new Prng(stream * 0x100000000 + (options.seed >>> 0)),
      trace: (line: string): void => this.#tracer.line(line),
      ...reports,
    });
    const common = apart(LEVELS_STREAM);
    this.#levels = new ReadLevels(common, this.#shape.mixesVersions);
    const ports = { ...common, record: this.#record, levels: this.#levels };
    const newClient = (id: number) => new SimClient({ ...ports, id, prng: this.#prng.fork() });
    this.#clients = Array.from({ length: CLIENTS }, (_, id) => newClient(id));
    this.#workload = new Workload(this.#nodes, this.#scheduler, this.#prng.fork());
    this.#users = new UsersPart({
      nodes: this.#nodes,
      scheduler: this.#scheduler,
      prng: this.#prng.fork(),
      boundMs: this.#shape.limits.aclMaxStalenessMs,
      trace: (line) => this.#tracer.line(line),
    });
    this.#faults = new Faults({
      nodes: this.#nodes,
      network: this.#network,
      scheduler: this.#scheduler,
      prng: this.#prng.fork(),
      shortLivedLeaders: this.#shape.shortLivedLeaders,
      dataLoss: this.#shape.losesData
        ? { voters: () => this.#membership.voters(), isRecovered: () => this.#isRecovered() }
        : null,
      killed: (node) => this.#nodeDied(node),
      note: (line) => this.#tracer.line(line),
      strikesMax: options.strikesMax ?? Infinity,
    });
    this.#membership = new MembershipPart({
      nodes: this.#nodes,
      scheduler: this.#scheduler,
      prng: this.#prng.fork(),
      churns: this.#shape.churns,
      newNode: (name) => {
        const node = factory.newcomer(name);
        this.#atRest.equip(node);
        return node;
      },
      ended: (node) => this.#nodeDied(node),
      count: (kind) => this.#faults.count(kind),
      trace: (line) => this.#tracer.line(line),
    });
    this.#states = new StateChecker({
      nodes: this.#nodes,
      scheduler: this.#scheduler,
      prng: this.#prng.fork(),
      count: (kind) => this.#faults.count(kind),
      trace: (line) => this.#tracer.line(line),
    });
    this.#evictions = new Evictions(apart(EVICTION_STREAM));
    this.#tiering = tiering && cold ? new TieringPart(tiering, cold, apart(TIERING_STREAM)) : null;
    this.#bank = new Bank(apart(BANK_STREAM));
    this.#queue = new QueueWorkers(apart(QUEUE_STREAM));
    this.#pubsub = new PubSubWorkload(apart(PUBSUB_STREAM));
    this.#answers = new CacheClients({ ...apart(ANSWERS_STREAM), levels: this.#levels });
    this.#versions = new Versions({
      nodes: this.#nodes,
      isMixed: this.#shape.mixesVersions,
      scheduler: this.#scheduler,
      prng: this.#prng.fork(),
      restart: (node) => this.#faults.restart(node),
      count: (kind) => this.#faults.count(kind),
    });
    this.#atRest = new AtRestPart({
      nodes: this.#nodes,
      scheduler: this.#scheduler,
      prng: this.#atRestPrng.fork(),
      restart: (node) => this.#faults.restart(node),
      rotated: (node) => this.#faults.keyRotated(node),
      rewraps: (node) => this.#faults.keyRewrapped(node),
      count: (kind) => this.#faults.count(kind),
      problem: (sentence) => this.#problems.push(sentence),
    });
  }

  async run(): Promise<SimulationResult> {
    const restoreCommitRule = this.#canary.commitOldTerm ? breakCommitRule() : () => undefined;
    try {
      this.#setClocks();
      for (const node of this.#nodes) node.start();
      for (const client of this.#clients) client.start();
      this.#workload.start();
      // Runs with short-lived leaders get no user workload: they test leftover log tails, which more writes would overwrite.
      if (!this.#shape.shortLivedLeaders) this.#users.start();
      this.#atRest.start();
      this.#membership.start();
      this.#versions.start();
      this.#states.start();
      this.#levels.start();
      if (this.#tiering !== null) this.#tiering.start();
      else if (!this.#shape.shortLivedLeaders) this.#evictions.start();
      // Seeds alternate between the bank and queue workloads, because running both would take a third longer.
      if (!this.#shape.shortLivedLeaders)
        (this.#options.seed % 2 === 0 ? this.#bank : this.#queue).start();
      if (!this.#shape.shortLivedLeaders && usesSemanticCache(this.#options)) this.#answers.start();
      // With further writes, a follower that barely keeps up would never catch up.
      const { mixesVersions, barelyKeepsUp } = this.#shape;
      if (usesPubSub(this.#options) && !mixesVersions && !barelyKeepsUp) this.#pubsub.start();
      this.#faults.start();
      await this.#runUntil(this.#safetyMs, () => false);
      this.#atRest.heal();
      this.#versions.stop();
      if (this.#tiering === null) this.#evictions.stop();
      else this.#tiering.heal();
      this.#levels.stop();
      this.#faults.heal(this.#tiering?.needsAllNodes === true ? [] : this.#membership.voters());
      this.#membership.heal();
      await this.#checkMajority();
      this.#faults.healAll();
      this.#versions.finish();
      await this.#checkMembership();
      await this.#checkService();
      this.#quieten();
      await this.#settleTiering();
      await this.#settleDisks();
      this.#workload.stop();
      this.#atRest.stop();
      await this.#runLiveness();
      await this.#settleTiering();
      await this.#auditAnswers();
      await this.#checkSubscribers();
      this.#checkHistory();
      this.#checkDisks();
    } catch (error) {
      if (error instanceof Violation) this.#problems.push(error.message);
      else this.#problems.push(`${(error as Error).stack}`);
    } finally {
      restoreCommitRule();
    }
    return {
      seed: this.#options.seed,
      problems: this.#problems,
      traceHash: this.#tracer.digest(),
      virtualMs: this.#scheduler.nowMs,
      steps: this.#watch.steps,
      safetyMs: this.#safetyMs,
      strikes: this.#faults.strikes,
      appends: this.#record.writes + this.#users.writes,
      reads: this.#record.reads,
      undecided: this.#record.undecided,
      faults: this.#faults.counts,
    };
  }

  #nodeDied(node: SimNode): void {
    for (const client of this.#clients) client.nodeDied(node);
    this.#users.nodeDied(node);
    this.#bank.nodeDied(node);
    this.#tiering?.nodeDied(node);
    this.#queue.nodeDied(node);
    this.#answers.nodeDied(node);
  }

  /** Whether no node lacks data and the membership could be changed. */
  #isRecovered(): boolean {
    const membership = this.#membership;
    return membership.isReady && membership.isSettled && progress.isRecovered(this.#nodes);
  }

  #setClocks(): void {
    const { clockDrift } = this.#shape;
    if (clockDrift === 0) return;
    this.#faults.count("clock drift");
    for (const node of this.#nodes) node.clock.rate = 1 + clockDrift * (this.#prng.next() * 2 - 1);
  }

  /** Runs until `endMs`, a problem, or `done`, which is polled every `POLL_MS`. */
  async #runUntil(endMs: number, done: () => boolean): Promise<void> {
    let nextPollMs = 0;
    while (this.#scheduler.nowMs < endMs) {
      if (this.#scheduler.nowMs >= nextPollMs) {
        if (done()) return;
        nextPollMs = this.#scheduler.nowMs + POLL_MS;
      }
      if (!this.#scheduler.step()) return;
      if (this.#answers.turns.isDue) await this.#answers.turns.turn();
      this.#watch.stepped(this.#scheduler.nowMs);
      if (this.#problems.length === 0) this.#problems.push(...this.#users.problems);
      if (this.#problems.length > 0) return;
    }
  }

  /** Stops the clients and slows the background writes. */
  #quieten(): void {
    this.#workload.trickle();
    this.#states.stop();
    this.#users.stop();
    this.#bank.stop();
    this.#tiering?.stop();
    this.#queue.stop();
    this.#pubsub.stop();
    this.#answers.stop();
    for (const client of this.#clients) client.stop();
  }

  /** Checks that every membership change finishes and all nodes in service are members. */
  async #checkMembership(): Promise<void> {
    // A node that does not keep up while clients write never becomes a voter.
    if (!this.#shape.keepsUp || this.#shape.chasesSnapshots) this.#quieten();
    const isLeaderIdle = (): boolean => this.#faults.areOver && this.#membership.isSettled;
    await this.#runUntil(this.#scheduler.nowMs + MEMBERSHIP_MS, isLeaderIdle);
    if (this.#membership.isSettled || this.#problems.length > 0) return;
    this.#problems.push(
      `liveness: the membership did not settle:\n    ${this.#membership.describe()}`,
    );
  }

  /** Checks that the majority serves clients in bounded time while a minority stays broken. */
  async #checkMajority(): Promise<void> {
    const { abandoned } = this.#faults.scene;
    if (abandoned.size === 0 || !this.#shape.keepsUp) return;
    const rest = this.#nodes.filter((node) => !abandoned.has(node));
    for (const client of this.#clients) client.avoid(abandoned);
    await this.#settle(rest);
    if (this.#shape.barelyKeepsUp && !progress.isCaughtUp(rest)) await this.#letCatchUp(rest);
    if (this.#shape.chasesSnapshots && !progress.isCaughtUp(rest)) return;
    const fromMs = this.#scheduler.nowMs;
    await this.#runUntil(fromMs + SERVICE_MS, () => false);
    this.#checkAnswers(fromMs, "with a majority only");
    for (const client of this.#clients) client.avoid(new Set());
  }

  /** Checks that the recovered cluster serves clients promptly. */
  async #checkService(): Promise<void> {
    const { keepsUp, chasesSnapshots } = this.#shape;
    if (!keepsUp || chasesSnapshots || this.#problems.length > 0) return;
    await this.#settle(this.#nodes);
    await this.#runUntil(this.#scheduler.nowMs + LIVENESS_MS, () =>
      progress.isCaughtUp(this.#nodes),
    );
    this.#users.allInContact = true;
    const fromMs = this.#scheduler.nowMs;
    await this.#runUntil(fromMs + SERVICE_MS, () => false);
    const untilMs = fromMs + SERVICE_MS - REPLY_MS;
    this.#problems.push(...this.#users.overdue({ fromMs, untilMs, answerMs: REPLY_MS }));
    this.#checkAnswers(fromMs, "long after the faults");
  }

  /**
   * Waits for re-encryption, which needs writes: a segment stays until a snapshot covers every index in it, even
   * overwritten ones.
   */
  async #settleDisks(): Promise<void> {
    if (this.#problems.length > 0) return;
    await this.#runUntil(this.#scheduler.nowMs + LIVENESS_MS, () => this.#atRest.isSettled);
  }

  /** Waits until every node has read back its segments, and has deleted the files that it does not need. */
  async #settleTiering(): Promise<void> {
    const tiering = this.#tiering;
    if (tiering === null || this.#problems.length > 0) return;
    await this.#runUntil(this.#scheduler.nowMs + LIVENESS_MS, () => tiering.unsettled() === null);
    const flaw = this.#problems.length === 0 ? tiering.unsettled() : null;
    if (flaw !== null) this.#problems.push(flaw);
  }

  #checkAnswers(fromMs: number, when: string): void {
    const time = { fromMs, untilMs: fromMs + SERVICE_MS - REPLY_MS, answerMs: REPLY_MS };
    for (const late of lateReplies(this.#record, time)) {
      this.#problems.push(`liveness: ${when}, ${late}, ${progress.statesOf(this.#nodes)}`);
    }
  }

  /** Lowers the write rate for a while, because a follower that only matches it never catches up. */
  async #letCatchUp(nodes: readonly SimNode[]): Promise<void> {
    this.#workload.trickle();
    await this.#runUntil(this.#scheduler.nowMs + SETTLE_MS, () => progress.isCaughtUp(nodes));
    await this.#settle(nodes);
    this.#workload.flow();
  }

  /** Waits until these nodes have kept up with one leader for a while. */
  async #settle(nodes: readonly SimNode[]): Promise<void> {
    let sinceMs = this.#scheduler.nowMs;
    await this.#runUntil(sinceMs + SETTLE_MS, () => {
      const { nowMs } = this.#scheduler;
      const isForming = nodes.some((node) => node.replica?.machine.members.awaitsRaise === true);
      if (isForming || !progress.hasLeader(nodes) || !progress.isCaughtUp(nodes)) sinceMs = nowMs;
      return nowMs - sinceMs >= CAUGHT_UP_MS;
    });
  }

  async #runLiveness(): Promise<void> {
    if (this.#problems.length > 0) return;
    const endMs = this.#scheduler.nowMs + LIVENESS_MS;
    const isAllDone = (): boolean =>
      this.#isQuiet() && this.#atRest.isSettled && progress.hasConverged(this.#nodes);
    await this.#runUntil(endMs, isAllDone);
    if (this.#problems.length > 0) return;
    if (!this.#isQuiet())
      this.#problems.push("liveness: a request is still pending after the faults");
    if (!this.#atRest.isSettled)
      this.#problems.push("liveness: not all files were re-encrypted with the newest key");
    this.#problems.push(...progress.differences(this.#nodes));
  }

  /** Whether no request is pending. */
  #isQuiet(): boolean {
    const isServed = this.#bank.isIdle || this.#shape.shortLivedLeaders;
    const isDone = this.#users.isIdle && this.#queue.isIdle && this.#answers.isIdle && isServed;
    return this.#clients.every((client) => client.isIdle) && isDone;
  }

  /** Compares each node's semantic cache index with its keyspace. */
  async #auditAnswers(): Promise<void> {
    if (this.#problems.length > 0) return;
    this.#answers.audit();
    await this.#runUntil(this.#scheduler.nowMs + LIVENESS_MS, () => this.#answers.isAudited);
    if (this.#answers.isAudited || this.#problems.length > 0) return;
    this.#problems.push("liveness: the audit of a semantic cache index did not finish");
  }

  async #checkSubscribers(): Promise<void> {
    const { gaps } = this.#pubsub;
    if (this.#problems.length > 0) return;
    await this.#runUntil(this.#scheduler.nowMs + LIVENESS_MS, () => gaps.outstanding() === null);
    if (this.#problems.length === 0) gaps.finish();
  }

  #checkHistory(): void {
    if (this.#problems.length > 0) return;
    const final = finalValues(this.#nodes[0], this.#scheduler.nowMs);
    this.#problems.push(...checkRecord(this.#record, final), ...this.#users.finish());
    this.#bank.finish();
    this.#tiering?.finish();
    this.#problems.push(...this.#queue.check(this.#nodes[0]), ...this.#answers.check());
  }

  #checkDisks(): void {
    if (this.#problems.length > 0) return;
    this.#problems.push(...checkDisks(this.#nodes, this.#atRestPrng, this.#canary, this.#tracer));
  }
}
