/** Tracks the consistency level of each read, and switches the cluster's default level in some runs. */
import type { ReadMode, ReadPromise } from "../oracle/client-record.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

const SWITCHING_RATE = 0.2;
const PAUSE_MS_MAX = 2000;
const LEVELS = ["session", "session", "lease", "lease", "linearizable"];
const DEFAULT_USER = 0;

export interface ReadLevelsOptions {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly trace: (line: string) => void;
  readonly count: (kind: string) => void;
}

/** A connection as the oracle sees it. A null mode means that the client never selects a level. */
export interface ReadingConnection {
  readonly node: SimNode;
  readonly mode: ReadMode | null;
  hasRead: boolean;
}

export class ReadLevels {
  readonly #options: ReadLevelsOptions;
  readonly #switches: boolean;
  /** The default is known to be `lease` without asking a node, because the cluster is new and nothing changes it. */
  readonly isFixed: boolean;
  readonly #electedAtMs = new Map<number, number>();
  #isStopped = false;

  constructor(options: ReadLevelsOptions, mixesVersions: boolean) {
    this.#options = options;
    this.#switches = options.prng.chance(SWITCHING_RATE);
    this.isFixed = !this.#switches && !mixesVersions;
  }

  start(): void {
    if (!this.#switches) return;
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return;
      this.#switch();
      this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  elected(node: SimNode): void {
    this.#electedAtMs.set(termAsLeader(node)!, this.#options.scheduler.nowMs);
  }

  /** Call when sending a read, and call the returned function when the read has succeeded. */
  beginRead(connection: ReadingConnection): () => ReadPromise {
    const { node } = connection;
    const term = termAsLeader(node);
    const revision = node.replica?.machine.settings.revision;
    const modeBefore = this.#defaultAt(node);
    return () => {
      // A read that overlaps a change of the default may run at either level.
      const isSteady =
        this.isFixed ||
        (node.replica?.machine.settings.revision === revision &&
          this.#defaultAt(node) === modeBefore);
      const mode = connection.mode ?? (isSteady ? modeBefore : "session");
      const isFirst = !connection.hasRead;
      connection.hasRead = true;
      if (mode !== "session") return { mode };
      if (isFirst) return { mode: "linearizable" };
      const hasLed = term !== null && term === termAsLeader(node);
      return hasLed ? { mode, leaderElectedAtMs: this.#electedAtMs.get(term)! } : { mode };
    };
  }

  #defaultAt(node: SimNode): ReadMode {
    return this.isFixed ? "lease" : (node.replica?.settings.defaultConsistency ?? "session");
  }

  #switch(): void {
    const { nodes, prng, trace, count } = this.#options;
    const node = prng.pick(nodes);
    if (!node.isUp || node.isPaused) return;
    const level = prng.pick(LEVELS);
    node.replica!.settings.propose([["defaultReadConsistency", level]], DEFAULT_USER, (error) => {
      trace(`${node.label} sets the default consistency to ${level}: ${error ?? "done"}`);
      if (error === null) count("default consistency switched");
    });
  }
}

function termAsLeader({ replica }: SimNode): number | null {
  return replica?.role() === "leader" ? replica.core.term() : null;
}
