/** What the replica tells: written to the log, passed on to who listens. */
import type { SnapshotMeta } from "@ferrite/raft";
import { keepSpareRoom, type FileSystem, type Shortage } from "@ferrite/storage";
import type { Logger } from "pino";
import type { StateVerdict } from "../../../engine/commands/views/state-checks-view.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import { distrustState } from "../../../cluster/disk-repair/distrust.ts";
import type { ReplicaEvents } from "../../../cluster/replica/options.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { COMMAND_THREW } from "../../../server/redis/dispatch/command-defect.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";
import { Delays } from "./delays.ts";

/** Thousands of clients may leave together, and each has a write of its own that gives back. */
export const GIVE_BACK_LOG_INTERVAL_MS = 10_000;

const SHORTAGES: Readonly<Record<Shortage, string>> = {
  room: "no room on the disk: writes are refused until there is",
  openFiles:
    "no open file is left for the log: writes are refused until one is closed. Allow the node more open files (ulimit -n)",
};

export interface ReplicaSignalsOptions {
  readonly logger: Logger;
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  readonly monotonicMs: () => number;
  /** Called at most once. */
  readonly onFailed: (error: Error) => void;
}

export class ReplicaSignals implements ReplicaEvents {
  readonly #logger: Logger;
  readonly #monotonicMs: () => number;
  readonly #giveBackLimiter = new LogLimiter(GIVE_BACK_LOG_INTERVAL_MS);
  readonly #onFailed: (error: Error) => void;
  readonly #keepSpareRoom: () => void;
  /** Its data directory is marked before the node stops. */
  readonly #onDiverged: (error: ReplicaError) => void;
  #replica: Replica | null = null;
  /** Said before there was a replica to hear it: the log is open while a snapshot is still being read. */
  #lacksAtStart: Shortage | null = null;
  roundDone: () => void = () => undefined;
  isSendingBehind: () => boolean = () => false;
  keysExpired: (count: number) => void = () => undefined;
  keysEvicted: (count: number) => void = () => undefined;
  readonly delays: Delays = new Delays();
  #hasFailed = false;

  constructor(options: ReplicaSignalsOptions) {
    this.#logger = options.logger;
    this.#monotonicMs = options.monotonicMs;
    this.#onFailed = options.onFailed;
    this.#keepSpareRoom = () => {
      try {
        keepSpareRoom(options.fileSystem, options.dataDirectory);
      } catch (error) {
        this.#logger.error({ err: error }, "no room is kept for a start on a full disk");
      }
    };
    this.#onDiverged = ({ message }) => {
      distrustState(options.fileSystem, options.dataDirectory, message);
    };
  }

  roleChanged(change: {
    readonly role: string;
    readonly term: number;
    readonly leader: string | null;
  }): void {
    this.#logger.info(change, "role changed");
  }

  commandThrew(command: string, error: unknown): void {
    this.#logger.error({ command, err: error }, COMMAND_THREW);
  }

  giveBackFailed(errorText: string): void {
    const passed = this.#giveBackLimiter.pass(errorText, this.#monotonicMs());
    if (passed === null) return;
    this.#logger.warn(
      { error: errorText, ...passed },
      "what was popped for a client that had left may be lost",
    );
  }

  snapshotTaken(meta: SnapshotMeta): void {
    this.#logger.info({ index: meta.index, bytes: meta.sizeBytes }, "took a snapshot");
  }

  snapshotInstalled(meta: SnapshotMeta): void {
    this.#logger.info({ index: meta.index, bytes: meta.sizeBytes }, "installed a snapshot");
  }

  snapshotFailed(error: Error): void {
    this.#logger.error({ err: error }, "a snapshot failed; it is tried again");
  }

  logUnreadable(error: Error): void {
    this.#logger.error(
      { err: error },
      "the log could not be read for a follower; it gets a snapshot",
    );
  }

  removing(cause: string | null): void {
    this.delays.removing(cause);
  }

  attach(replica: Replica): void {
    this.#replica = replica;
    if (this.#lacksAtStart !== null) replica.diskLacks(this.#lacksAtStart);
  }

  /** From the log. */
  space(lacks: Shortage | null): void {
    if (this.#replica === null) this.#lacksAtStart = lacks;
    else this.#replica.diskLacks(lacks);
  }

  diskSpace(lacks: Shortage | null): void {
    if (lacks !== null) {
      this.#logger.error({}, SHORTAGES[lacks]);
      return;
    }
    this.#logger.warn({}, "there is room on the disk again");
    this.#keepSpareRoom();
  }

  diskStalled(stalled: boolean): void {
    const disk = this.#replica?.disk;
    if (stalled)
      this.#logger.error(disk, "the disk does not answer: this node does not lead until it does");
    else this.#logger.warn(disk, "the disk answers again");
  }

  clockJumped(jumpMs: number): void {
    const text =
      "the wall clock was set, or all clocks stood still: what this node was told before is asked for anew";
    this.#logger.warn({ jumpMs: Math.round(jumpMs) }, text);
  }

  suspended(suspendedMs: number): void {
    const text =
      "the machine was suspended: what this node was told before is as much older as that took";
    this.#logger.warn({ suspendedMs: Math.round(suspendedMs) }, text);
  }

  stateJudged({ outcome, index, members }: StateVerdict): void {
    const facts = { outcome, index, members };
    // That a member is away says nothing against its state.
    const level = outcome === "incomplete" ? "warn" : "error";
    if (outcome === "equal") this.#logger.info({ index }, "the members' states are equal");
    else this.#logger[level](facts, "the members' states could not be shown to be equal");
  }

  failed(error: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    if (error instanceof ReplicaError && error.code === "STATE_DIVERGED") this.#onDiverged(error);
    this.#onFailed(error);
  }
}
