/** The semantic cache of one simulated process: the real index, and the real service behind the HTTP routes. */
import {
  SemanticCacheCounts,
  SemanticCacheIndex,
  SemanticCacheService,
  semanticCacheBackend,
  type SemanticCacheBackend,
  type CacheCaller,
  type LiveReplicaView,
  type RespServer,
} from "@ferrite/node/simulation";
import type { Prng } from "../prng.ts";
import { LifeLoop, type LifeTime } from "./life-loop.ts";
import { VirtualVectors } from "./virtual-vectors.ts";

/** Small limits, so that indexing takes several time slices and searches go to the worker thread. */
const LIMITS = { sliceMs: 0.1, sentBytesMax: 100_000, nearNumbersMax: 16 };
const QUIET = { debug() {}, info() {}, warn() {}, error() {} };
const FROM = {
  ends: { address: "127.0.0.1:1023", localAddress: "127.0.0.1:8080", origin: "loopback" },
  isTls: false,
} as const;

/** A token with scopes is not an ACL user, and must keep working while users change. */
export const ASKERS: readonly CacheCaller[] = [
  { name: "", rights: { kind: "user", user: "default" }, from: FROM },
  {
    name: "cache",
    rights: { kind: "scopes", scopes: new Set(["read", "write", "admin"]) },
    from: FROM,
  },
];

/**
 * The number of worker crashes that one process may get. After more, the restart delay (RESTARTS in
 * packages/node/src/search/worker/limits.ts) would outlast the run.
 */
const WORKER_CRASHES_MAX = 2;

export class NodeSemanticCache {
  readonly index: SemanticCacheIndex;
  /** `service` reads at the cluster's default level. The other two behave as on a node that sets `read-consistency`. */
  readonly service: SemanticCacheService;
  readonly session: SemanticCacheService;
  readonly linearizable: SemanticCacheService;
  readonly isLoading: () => boolean;
  readonly #prng: Prng;
  #thread: VirtualVectors | null = null;
  #crashesLeft = WORKER_CRASHES_MAX;

  constructor(server: RespServer, state: LiveReplicaView, time: LifeTime, prng: Prng) {
    this.#prng = prng;
    this.isLoading = () => state.isCatchingUp();
    const loop = new LifeLoop(time);
    this.index = new SemanticCacheIndex({
      state,
      keyEvents: server.keyEvents,
      logger: QUIET,
      limits: LIMITS,
      startWorker: () => {
        this.#thread = new VirtualVectors(time.after, prng.fork());
        return this.#thread.worker;
      },
      loop,
    });
    const common = {
      view: this.index,
      nowMs: () => server.nowMs(),
      loop,
      newUuid: () => this.#newUuid(),
    };
    const backend = semanticCacheBackend(server);
    const serviceOn = (chosen: SemanticCacheBackend): SemanticCacheService =>
      new SemanticCacheService({ ...common, backend: chosen, counts: new SemanticCacheCounts() });
    this.service = serviceOn(backend);
    this.session = serviceOn(backendAt("session", server, backend));
    this.linearizable = serviceOn(backendAt("linearizable", server, backend));
  }

  /**
   * Kills the worker thread. Returns false if there is none, or if another crash would block searches for longer than a
   * run.
   */
  loseThread(): boolean {
    if (this.#crashesLeft === 0) return false;
    const thread = this.#thread;
    if (thread !== null) this.#crashesLeft--;
    this.#thread = null;
    thread?.lose();
    return thread !== null;
  }

  #newUuid(): string {
    const digits = (count: number): string =>
      Array.from({ length: count }, () => this.#prng.between(0, 16).toString(16)).join("");
    return `${digits(8)}-${digits(4)}-4${digits(3)}-8${digits(3)}-${digits(12)}`;
  }
}

function backendAt(
  level: "session" | "linearizable",
  server: RespServer,
  backend: SemanticCacheBackend,
): SemanticCacheBackend {
  return {
    enter(stream, asker, conditions) {
      const refusal = backend.enter(stream, asker, conditions);
      const entered = [...server.clients()].at(-1);
      if (refusal === null && entered !== undefined)
        entered.chooseConsistency({ level, boundMs: 0 });
      return refusal;
    },
    clientsMax: () => backend.clientsMax(),
    keyChanges: () => backend.keyChanges(),
    mayRead: (user, key) => backend.mayRead(user, key),
    isCatchingUp: () => backend.isCatchingUp(),
    confirmsReads: level === "linearizable",
    confirm: () => backend.confirm(),
    mayCatchUp: () => backend.mayCatchUp(),
    spread: () => backend.spread(),
  };
}
