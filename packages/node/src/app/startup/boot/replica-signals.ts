/** Logs the replica's events and forwards them to listeners. */
import type { SnapshotMeta, RoleChange } from "@ferrite/raft";
import {
  reserveSpareSpace,
  type FileSystem,
  type Shortage,
  type ColdSegment,
  type LogWriter,
} from "@ferrite/storage";
import type { Logger } from "pino";
import type { StateVerdict } from "../../../cluster/replica/checks/state-verdict.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { SegmentEvent } from "../../../cluster/replica/tiering/cold-tier.ts";
import { distrustState } from "../../../cluster/disk-repair/distrust.ts";
import type { ReplicaEvents } from "../../../cluster/replica/components.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { COMMAND_THREW } from "../../../server/redis/dispatch/command-runner.ts";
import type { LongRun } from "../../../server/monitoring/user-accounts.ts";
import { ReplicaError } from "../../../engine/state-machine/errors.ts";

/**
 * Limits the warning that elements popped for a disconnected client could not be pushed back. Thousands of blocked
 * clients may disconnect together, and each can cause one.
 */
export const GIVE_BACK_LOG_INTERVAL_MS = 10_000;

const SHORTAGES: Readonly<Record<Shortage, string>> = {
  room: "the disk is full: writes are refused until space is freed",
  openFiles:
    "the open file limit is reached, so the log cannot grow: writes are refused until a file is " +
    "closed. Raise the limit (ulimit -n)",
};

const SEGMENT_LOG_INTERVAL_MS = 10_000;
const SEGMENT_MESSAGES: Readonly<Record<SegmentEvent, readonly ["warn" | "error", string]>> = {
  corrupt: [
    "error",
    "a segment of cold values is corrupt or missing; fetching it from another node. Check the disk",
  ],
  repaired: ["warn", "a segment of cold values was repaired"],
  unavailable: [
    "error",
    "no other node has supplied some corrupt or missing cold values; requests for them fail until one does. " +
      "`ferrite doctor` names their keys; if no node has them, restore a backup or run FERRITE.DROPLOST",
  ],
  unremovable: [
    "warn",
    "an unused segment of cold values could not be deleted; the next start tries again",
  ],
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
  readonly #options: ReplicaSignalsOptions;
  readonly #logger: Logger;
  readonly #requeueLimiter = new LogLimiter(GIVE_BACK_LOG_INTERVAL_MS);
  #replica: Replica | null = null;
  /**
   * What the log writer lacked (disk space or file descriptors) before the replica existed. The log is already open
   * while the snapshot loads.
   */
  #lacksAtStart: Shortage | null = null;
  roundDone: () => void = () => undefined;
  isSendingBehind: () => boolean = () => false;
  keysExpired: (count: number) => void = () => undefined;
  keysEvicted: (count: number) => void = () => undefined;
  userRuns: (userId: number | null) => void = () => undefined;
  lastLongRun: () => LongRun | null = () => null;
  /** Gets the duration of background work (key removal and log syncs) for the LATENCY command. */
  delayed: (cause: string, tookMs: number) => void = () => undefined;
  #removing: { readonly cause: string; readonly sinceMs: number } | null = null;
  readonly #segmentLimiter = new LogLimiter(SEGMENT_LOG_INTERVAL_MS);
  #hasFailed = false;

  constructor(options: ReplicaSignalsOptions) {
    this.#options = options;
    this.#logger = options.logger;
  }

  roleChanged(change: RoleChange): void {
    this.#logger.info(change, "role changed");
  }

  commandThrew(command: string, error: unknown): void {
    this.#logger.error({ command, err: error }, COMMAND_THREW);
  }

  requeueFailed(errorText: string): void {
    const passed = this.#requeueLimiter.pass(errorText, this.#options.monotonicMs());
    if (passed === null) return;
    this.#logger.warn(
      { error: errorText, ...passed },
      "elements popped for a disconnected client may be lost",
    );
  }

  snapshotTaken(meta: SnapshotMeta): void {
    this.#logger.info({ index: meta.index, bytes: meta.sizeBytes }, "took a snapshot");
  }

  snapshotInstalled(meta: SnapshotMeta): void {
    this.#logger.info({ index: meta.index, bytes: meta.sizeBytes }, "installed a snapshot");
  }

  snapshotFailed(error: Error): void {
    this.#logger.error({ err: error }, "a snapshot failed and will be retried");
  }

  logUnreadable(error: Error): void {
    this.#logger.error(
      { err: error },
      "the log could not be read for a follower; sending it a snapshot instead",
    );
  }

  coldSegment(event: SegmentEvent, { id }: ColdSegment, err?: Error): void {
    const passed = this.#segmentLimiter.pass(event, this.#options.monotonicMs());
    const [level, text] = SEGMENT_MESSAGES[event];
    if (passed !== null) this.#logger[level]({ segment: id, err, ...passed }, text);
  }

  /** Called with the cause when key removal starts, and with null when it ends (see ApplyListener). */
  removing(cause: string | null): void {
    const nowMs = performance.now();
    if (this.#removing !== null) this.delayed(this.#removing.cause, nowMs - this.#removing.sinceMs);
    this.#removing = cause === null ? null : { cause, sinceMs: nowMs };
  }

  /** Wraps a log writer, which must be a plain object, to report how long each write takes to become durable. */
  timed(log: LogWriter): LogWriter {
    const submit: LogWriter["submit"] = (write, onDurable) => {
      const sinceMs = performance.now();
      log.submit(write, () => {
        this.delayed("log-sync", performance.now() - sinceMs);
        onDurable();
      });
    };
    return { ...log, submit };
  }

  attach(replica: Replica): void {
    this.#replica = replica;
    if (this.#lacksAtStart !== null) replica.diskLacks(this.#lacksAtStart);
  }

  /** Called by the log writer when it runs out of disk space or file descriptors, and with null when it can write again. */
  space(lacks: Shortage | null): void {
    if (this.#replica === null) this.#lacksAtStart = lacks;
    else this.#replica.diskLacks(lacks);
  }

  diskSpace(lacks: Shortage | null): void {
    if (lacks !== null) return this.#logger.error({}, SHORTAGES[lacks]);
    this.#logger.warn({}, "the disk has free space again; writes are accepted");
    try {
      reserveSpareSpace(this.#options.fileSystem, this.#options.dataDirectory);
    } catch (err) {
      const text = "could not reserve the disk space that the node needs to start on a full disk";
      this.#logger.error({ err }, text);
    }
  }

  diskStalled(stalled: boolean): void {
    const text = "the disk is stalled: this node will not be the leader until the disk responds";
    if (stalled) this.#logger.error(this.#replica?.diskWatch.facts, text);
    else this.#logger.warn(this.#replica?.diskWatch.facts, "the disk responds again");
  }

  clockJumped(jumpMs: number): void {
    const text =
      "the wall clock jumped or the process was paused; confirming leases and ACL freshness " +
      "with the leader again";
    this.#logger.warn({ jumpMs: Math.round(jumpMs) }, text);
  }

  leaseSuspended(holder: string, durationMs: number): void {
    const text =
      "a follower keeps delaying commits, so its read lease is suspended and it confirms its reads " +
      "with the leader; check its disk and network";
    this.#logger.warn({ holder, durationMs }, text);
  }

  suspended(suspendedMs: number): void {
    const text =
      "the machine was suspended; that time counts toward the age of leases and of the ACL state";
    this.#logger.warn({ suspendedMs: Math.round(suspendedMs) }, text);
  }

  statesCompared({ outcome, index, members }: StateVerdict): void {
    if (outcome === "equal") return this.#logger.info({ index }, "the members' states are equal");
    const text = "the state check could not confirm that the members' states are equal";
    // An unreachable member is no evidence of divergence.
    this.#logger[outcome === "incomplete" ? "warn" : "error"]({ outcome, index, members }, text);
  }

  failed(error: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.distrustAfter(error);
    this.#options.onFailed(error);
  }

  /** Makes the next process fetch the state from the other nodes, if the error calls for that. */
  distrustAfter(error: unknown): void {
    if (!(error instanceof ReplicaError)) return;
    if (error.code === "STATE_DIVERGED" || error.code === "STATE_INCOMPLETE")
      distrustState(this.#options.fileSystem, this.#options.dataDirectory, error.message);
  }
}
