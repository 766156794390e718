/**
 * The main thread's interface to gossip. The protocol runs in a worker (gossip-worker.ts), so that neither a flood nor
 * signature checks block the event loop that serves clients.
 */
import type { Worker } from "node:worker_threads";
import type { NodeId, Role } from "@ferrite/raft";
import type { GossipRow, GossipView, MemberFacts } from "../replica/members/gossip-view.ts";
import { formatHostPort } from "../../config/host-port.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type {
  GossipIntroductions,
  IntroducedMember,
} from "../../engine/membership/membership-ports.ts";
import type { NodeIdentity } from "../../engine/membership/member.ts";
import { gossipRows } from "./gossip-rows.ts";
import type { Suspicion } from "./updates.ts";
import type {
  FromGossipThread,
  GossipReport,
  GossipThreadData,
  ToGossipThread,
} from "./thread-messages.ts";
import { startWorker } from "../../platform/os/worker-thread.ts";

/** Gossip starts after this long even if the node does not serve yet, because it is most useful without a leader. */
const BEGIN_MS_MAX = 3000;
/** The interval for detecting changes that should be published at once. */
const CHECK_INTERVAL_MS = 1000;
/** Membership changes within this time are sent to the worker together. */
const MEMBERS_DEBOUNCE_MS = 20;
const UNHEARD_MS_DEFAULT = 15_000;
const RESTART_MS_MIN = 1000;
const RESTART_MS_MAX = 60_000;
/** The worker exits if it exceeds this heap limit. It normally uses about 25 MiB. */
const THREAD_HEAP_MIB_MAX = 128;
const THREAD_YOUNG_HEAP_MIB_MAX = 2;

export interface GossipServiceOptions extends GossipThreadData {
  /** The host:port that other members connect to. Null means `announceHost` with the port that was opened. */
  readonly announce: string | null;
  readonly announceHost: string;
  /** Warn after this long without a subscribed neighbor. Default 15 s. */
  readonly unheardMs?: number;
}

export interface GossipServicePorts {
  readonly introductions: GossipIntroductions;
  /** All members of the replicated table, including this node. */
  members(): readonly NodeIdentity[];
  /** This node's state, for publishing. */
  facts(): MemberFacts;
  /** A change of the role is published at once. */
  role(): Role;
  /** The members that do not respond to this node. */
  unreachable(): readonly NodeId[];
  readonly logger: ServerLogger;
}

export class GossipService implements GossipView {
  address: string | null = null;
  problem: string | null = null;
  readonly #options: GossipServiceOptions;
  readonly #ports: GossipServicePorts;
  #worker: Worker | null = null;
  #introduced: readonly IntroducedMember[] = [];
  #report: GossipReport | null = null;
  #reportedAtMs = 0;
  #timer: NodeJS.Timeout | null = null;
  #restart: NodeJS.Timeout | null = null;
  #membersTimer: NodeJS.Timeout | null = null;
  #restartMs = RESTART_MS_MIN;
  /** The last published role and suspicions, for detecting changes. */
  #publishedRole: Role | null = null;
  #publishedSuspicions = "[]";
  #heardAtMs = 0;
  #isClosed = false;

  constructor(options: GossipServiceOptions, ports: GossipServicePorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** Delays the start until clients are served, because loading the worker takes a second of CPU time. */
  beginAfter(served: Promise<unknown>): void {
    const latest = new Promise((resolve) => setTimeout(resolve, BEGIN_MS_MAX).unref());
    void Promise.race([served, latest]).then(() => this.begin());
  }

  begin(): void {
    if (this.#isClosed) return;
    this.#heardAtMs = performance.now();
    this.#ports.introductions.onIntroduced((members) => {
      this.#introduced = members;
      this.#scheduleMembersUpdate();
    });
    this.#start();
    this.#timer = setInterval(() => this.#check(), CHECK_INTERVAL_MS);
    this.#timer.unref();
  }

  get report(): GossipReport | null {
    return this.#report;
  }

  get neighbours(): number {
    return this.#report?.hearing ?? 0;
  }

  rows(): readonly GossipRow[] {
    const { self } = this.#options;
    return gossipRows({
      selfId: self.id,
      selfIncarnation: self.incarnation,
      selfAddress: this.address,
      selfFacts: this.#ports.facts(),
      members: this.#ports.members(),
      unreachable: this.#ports.unreachable(),
      introduced: this.#introduced,
      heard: this.#report?.members ?? [],
      reportAgeMs: performance.now() - this.#reportedAtMs,
    });
  }

  /** Announces a planned shutdown, so that other members do not suspect this node. */
  leave(): void {
    this.#postToWorker({ kind: "leave" });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearInterval(this.#timer);
    if (this.#restart !== null) clearTimeout(this.#restart);
    if (this.#membersTimer !== null) clearTimeout(this.#membersTimer);
    const worker = this.#worker;
    this.#worker = null;
    await worker?.terminate();
  }

  #start(): void {
    const { self, listen } = this.#options;
    const worker = startGossipWorker({ self, listen });
    this.#worker = worker;
    worker.unref();
    worker.on("message", (message: FromGossipThread) => {
      if (worker === this.#worker) this.#onMessage(message);
    });
    worker.on("error", (error: Error) => this.#onLost(worker, error.message));
    worker.on("exit", () => this.#onLost(worker, "it exited unexpectedly"));
    this.#publishedSuspicions = "[]";
    this.#postToWorker({ kind: "members", members: this.#introduced });
  }

  /** Coalesces updates, so that a member that keeps changing its key cannot fill the worker's queue. */
  #scheduleMembersUpdate(): void {
    if (this.#isClosed) return;
    this.#membersTimer ??= setTimeout(() => {
      this.#membersTimer = null;
      this.#postToWorker({ kind: "members", members: this.#introduced });
    }, MEMBERS_DEBOUNCE_MS);
  }

  #postToWorker(message: ToGossipThread): void {
    this.#worker?.postMessage(message);
  }

  #onMessage(message: FromGossipThread): void {
    switch (message.kind) {
      case "open":
        this.#onOpen(message);
        return;
      case "blocked":
        this.#warn(`the gossip port cannot be opened: ${message.problem}`);
        return;
      case "wantFacts":
        this.#publishFacts();
        return;
      case "heard":
        this.#report = message.report;
        this.#reportedAtMs = performance.now();
        this.#postToWorker({ kind: "taken" });
    }
  }

  #onOpen({ key, proof, port }: Extract<FromGossipThread, { kind: "open" }>): void {
    const { announce, announceHost } = this.#options;
    this.address = announce ?? formatHostPort({ host: announceHost, port });
    this.problem = null;
    this.#restartMs = RESTART_MS_MIN;
    this.#ports.logger.info({ address: this.address }, "The gossip port is open");
    this.#ports.introductions.introduce({ key, proof, address: this.address });
  }

  /** A worker's error is followed by its exit, and only the first event is handled. */
  #onLost(worker: Worker, reason: string): void {
    if (worker !== this.#worker) return;
    this.#worker = null;
    this.address = null;
    this.#report = null;
    this.#ports.introductions.introduce(null);
    const delayMs = this.#restartMs;
    this.#restartMs = Math.min(delayMs * 2, RESTART_MS_MAX);
    this.#ports.logger.error({ reason, delayMs }, "the gossip thread exited; restarting it");
    this.#restart = setTimeout(() => this.#start(), delayMs);
    this.#restart.unref();
  }

  #publishFacts(): void {
    const facts = this.#ports.facts();
    this.#publishedRole = facts.role;
    this.#postToWorker({ kind: "facts", facts });
  }

  #check(): void {
    if (this.address === null) return;
    if (this.#ports.role() !== this.#publishedRole) this.#publishFacts();
    const suspicions = this.#ports.unreachable().map((id): Suspicion => {
      const heard = this.#report?.members.find((member) => member.id === id);
      return { id, incarnation: heard?.incarnation ?? 0 };
    });
    const text = JSON.stringify(suspicions);
    if (text !== this.#publishedSuspicions) {
      this.#publishedSuspicions = text;
      this.#postToWorker({ kind: "suspicions", suspicions });
    }
    this.#checkConnectivity(suspicions.length);
  }

  /** Warns if peer links are up but no neighbor is subscribed, which means that a gossip port is blocked. */
  #checkConnectivity(unreachable: number): void {
    const { unheardMs = UNHEARD_MS_DEFAULT } = this.#options;
    const nowMs = performance.now();
    const others = this.#introduced.filter(({ introduction }) => introduction !== null).length;
    if (this.neighbours > 0 || others <= unreachable) {
      this.#heardAtMs = nowMs;
      if (this.problem === null) return;
      this.problem = null;
      this.#ports.logger.info({}, "gossip works again");
    } else if (nowMs - this.#heardAtMs > unheardMs) {
      this.#warn("no member can be reached at its gossip address");
    }
  }

  /** Logs a problem once, until it changes. */
  #warn(problem: string): void {
    if (problem === this.problem) return;
    this.problem = problem;
    this.#ports.logger.warn({ problem }, "the node continues without gossip");
  }
}

function startGossipWorker(data: GossipThreadData): Worker {
  return startWorker(import.meta.url, "./gossip-worker", {
    name: "ferrite-gossip",
    workerData: data,
    resourceLimits: {
      maxOldGenerationSizeMb: THREAD_HEAP_MIB_MAX,
      maxYoungGenerationSizeMb: THREAD_YOUNG_HEAP_MIB_MAX,
    },
  });
}
