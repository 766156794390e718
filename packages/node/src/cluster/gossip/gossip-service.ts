/**
 * Gossip as the rest of the node knows it. The talk itself is in a thread of its own (gossip-worker.ts), so that neither a
 * flood nor a thousand checked signatures hold up the loop that serves; here is what it is told, and what came of it.
 */
import { Worker } from "node:worker_threads";
import type { NodeId, Role } from "@ferrite/raft";
import type {
  GossipRow,
  GossipView,
  MemberFacts,
} from "../../engine/commands/views/gossip-view.ts";
import { formatHostPort } from "../../config/host-port.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type {
  GossipIntroductions,
  IntroducedMember,
} from "../../engine/membership/membership-ports.ts";
import type { NodeIdentity } from "../../engine/membership/member.ts";
import { gossipRows } from "./gossip-rows.ts";
import type { Suspicion } from "./news.ts";
import type {
  FromGossipThread,
  GossipReport,
  GossipThreadData,
  ToGossipThread,
} from "./thread-messages.ts";

/** A node without a leader gossips, too: that is when it helps. */
const BEGIN_MS_MAX = 3000;
/** How often it is looked whether others should hear something at once. */
const LOOK_MS = 1000;
/** How long news of who the members are is gathered. */
const TELL_MEMBERS_MS = 20;
const UNHEARD_MS_DEFAULT = 15_000;
const RESTART_MS_MIN = 1000;
const RESTART_MS_MAX = 60_000;
/** The thread can have so much memory, and ends when it wants more. It uses about 25 MiB. */
const THREAD_HEAP_MIB_MAX = 128;
const THREAD_YOUNG_HEAP_MIB_MAX = 2;

export interface GossipServiceOptions extends GossipThreadData {
  /** host:port told to the others; null: `announceHost`, and the port that was opened. */
  readonly announce: string | null;
  readonly announceHost: string;
  /** No neighbour hears this node for so long: something is in the way. Default 15 s. */
  readonly unheardMs?: number;
}

export interface GossipServicePorts {
  readonly introductions: GossipIntroductions;
  /** All members of the replicated table, with this node. */
  members(): readonly NodeIdentity[];
  /** What this node says of itself. */
  facts(): MemberFacts;
  /** Others are told at once when it changes. */
  role(): Role;
  /** Members that do not answer this node. */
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
  #telling: NodeJS.Timeout | null = null;
  #restartMs = RESTART_MS_MIN;
  /** What others should know at once, as it was said last. */
  #toldRole: Role | null = null;
  #toldSuspicions = "[]";
  #heardAtMs = 0;
  #isClosed = false;

  constructor(options: GossipServiceOptions, ports: GossipServicePorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** Loading the thread takes a second of a core: whoever is served first has that. */
  beginAfter(served: Promise<unknown>): void {
    const latest = new Promise((resolve) => setTimeout(resolve, BEGIN_MS_MAX).unref());
    void Promise.race([served, latest]).then(() => this.begin());
  }

  begin(): void {
    if (this.#isClosed) return;
    this.#heardAtMs = performance.now();
    this.#ports.introductions.onIntroduced((members) => {
      this.#introduced = members;
      this.#tellMembersSoon();
    });
    this.#start();
    this.#timer = setInterval(() => this.#look(), LOOK_MS);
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

  /** This node stops in order: the others are told, so that nobody misses it. */
  leave(): void {
    this.#tell({ kind: "leave" });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearInterval(this.#timer);
    if (this.#restart !== null) clearTimeout(this.#restart);
    if (this.#telling !== null) clearTimeout(this.#telling);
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
    worker.on("error", (error) => this.#onLost(worker, error.message));
    worker.on("exit", () => this.#onLost(worker, "it exited unexpectedly"));
    this.#toldSuspicions = "[]";
    this.#tell({ kind: "members", members: this.#introduced });
  }

  /** Once for many hellos: a member that says another key again and again fills no queue. */
  #tellMembersSoon(): void {
    if (this.#isClosed) return;
    this.#telling ??= setTimeout(() => {
      this.#telling = null;
      this.#tell({ kind: "members", members: this.#introduced });
    }, TELL_MEMBERS_MS);
  }

  #tell(message: ToGossipThread): void {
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
        this.#sayFacts();
        return;
      case "heard":
        this.#report = message.report;
        this.#reportedAtMs = performance.now();
        this.#tell({ kind: "taken" });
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

  /** An error is followed by an exit; the first of them counts. */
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

  #sayFacts(): void {
    const facts = this.#ports.facts();
    this.#toldRole = facts.role;
    this.#tell({ kind: "facts", facts });
  }

  #look(): void {
    if (this.address === null) return;
    if (this.#ports.role() !== this.#toldRole) this.#sayFacts();
    const suspicions = this.#ports.unreachable().map((id): Suspicion => {
      const heard = this.#report?.members.find((member) => member.id === id);
      return { id, incarnation: heard?.incarnation ?? 0 };
    });
    const text = JSON.stringify(suspicions);
    if (text !== this.#toldSuspicions) {
      this.#toldSuspicions = text;
      this.#tell({ kind: "suspicions", suspicions });
    }
    this.#lookForNeighbours(suspicions.length);
  }

  /** Members whose links are up, and that do not gossip with this one: their port is blocked, or this one's. */
  #lookForNeighbours(unreachable: number): void {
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

  /** Once, as long as it is the same. */
  #warn(problem: string): void {
    if (problem === this.problem) return;
    this.problem = problem;
    this.#ports.logger.warn({ problem }, "the node continues without gossip");
  }
}

function startGossipWorker(data: GossipThreadData): Worker {
  // The same file kind as this one: source when run from source, build when run from the build.
  const file = import.meta.url.endsWith(".ts") ? "./gossip-worker.ts" : "./gossip-worker.js";
  return new Worker(new URL(file, import.meta.url), {
    execArgv: [],
    // Secrets can be given by the environment; this thread has no use for it.
    env: {},
    name: "ferrite-gossip",
    workerData: data,
    resourceLimits: {
      maxOldGenerationSizeMb: THREAD_HEAP_MIB_MAX,
      maxYoungGenerationSizeMb: THREAD_YOUNG_HEAP_MIB_MAX,
    },
  });
}
