/** What INFO says about commands, errors and rates. */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { CommandCounts } from "./command-counts.ts";

/** The cumulative counters of INFO. */
export interface ServerCounters {
  connectionsReceived: number;
  commandsProcessed: number;
  rejectedConnections: number;
  /** The number of socket reads and writes for clients. */
  reads: number;
  writes: number;
  netInputBytes: number;
  netOutputBytes: number;
  keyspaceHits: number;
  /** The hits that CONFIG RESETSTAT has removed from `keyspaceHits`. */
  keyspaceHitsBeforeReset: number;
  keyspaceMisses: number;
  expiredKeys: number;
  evictedKeys: number;
  errorReplies: number;
  protocolErrors: number;
}

/** Bounds the number of distinct error codes, because scripts can invent their own. */
const CODES_MAX = 128;
/** The longest error code. Redis examines 32 bytes, including the leading "-". */
const CODE_LENGTH_MAX = 30;
/** Line breaks end a code like spaces do, so that a script's error cannot inject lines into INFO. */
const CODE_END = /[ \r\n]/;

/** Counts error replies by code. */
export class ErrorCounts {
  readonly #counters: ServerCounters;
  readonly #byCode = new Map<string, number>();

  constructor(counters: ServerCounters) {
    this.#counters = counters;
  }

  count(code: string): void {
    this.#counters.errorReplies++;
    const counted = this.#byCode.get(code);
    if (counted !== undefined || this.#byCode.size < CODES_MAX) {
      this.#byCode.set(code, (counted ?? 0) + 1);
    }
  }

  list(): readonly (readonly [string, number])[] {
    return [...this.#byCode].toSorted((one, other) => (one[0] < other[0] ? -1 : 1));
  }

  reset(): void {
    this.#byCode.clear();
  }
}

/** An error without a code counts as ERR. */
export function codeOf(text: string): string {
  const end = text.search(CODE_END);
  return end >= 0 && end <= CODE_LENGTH_MAX ? text.slice(0, end) : "ERR";
}

const RATE_SAMPLES = 16;

interface Resettable {
  reset(): void;
}

export class Statistics {
  readonly errorCounts: ErrorCounts;
  /** The durations of a sample of non-write calls. CONFIG RESETSTAT does not reset them. */
  readonly durations: DurationCounts = new DurationCounts();
  readonly #counters: ServerCounters;
  readonly #byCommand = new Map<RunnableCommand, CommandCounts>();
  /** Caches the last lookup, because each request needs its counts several times. */
  #lastCommand: RunnableCommand | null = null;
  #lastCounts = new CommandCounts("");
  readonly #operations = new RateSampler();
  readonly #inputBytes = new RateSampler();
  readonly #outputBytes = new RateSampler();
  readonly #others: readonly Resettable[];

  /** CONFIG RESETSTAT also resets `others`. */
  constructor(counters: ServerCounters, others: readonly Resettable[] = []) {
    this.#counters = counters;
    this.#others = others;
    this.errorCounts = new ErrorCounts(counters);
  }

  of(command: RunnableCommand): CommandCounts {
    if (command === this.#lastCommand) return this.#lastCounts;
    this.#lastCommand = command;
    return (this.#lastCounts = this.#byCommand.get(command) ?? this.#add(command));
  }

  /** Takes a sample of the running counters; the server calls it a few times a second. */
  sample(nowMs: number): void {
    this.#operations.sample(this.#counters.commandsProcessed, nowMs);
    this.#inputBytes.sample(this.#counters.netInputBytes, nowMs);
    this.#outputBytes.sample(this.#counters.netOutputBytes, nowMs);
  }

  get instantaneousOperationsPerSecond(): number {
    return Math.round(this.#operations.perSecond());
  }

  get instantaneousInputKilobytesPerSecond(): number {
    return this.#inputBytes.perSecond() / 1024;
  }

  get instantaneousOutputKilobytesPerSecond(): number {
    return this.#outputBytes.perSecond() / 1024;
  }

  commands(): readonly CommandCounts[] {
    return [...this.#byCommand.values()].filter((one) => one.calls > 0 || one.rejectedCalls > 0);
  }

  /** Error reply counts, sorted by error code such as "ERR" or "NOAUTH". */
  errors(): readonly (readonly [string, number])[] {
    return this.errorCounts.list();
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.#byCommand.clear();
    this.#lastCommand = null;
    this.errorCounts.reset();
    const counters = this.#counters;
    counters.connectionsReceived = 0;
    counters.commandsProcessed = 0;
    counters.rejectedConnections = 0;
    counters.reads = 0;
    counters.writes = 0;
    counters.netInputBytes = 0;
    counters.netOutputBytes = 0;
    counters.keyspaceHitsBeforeReset += counters.keyspaceHits;
    counters.keyspaceHits = 0;
    counters.keyspaceMisses = 0;
    counters.expiredKeys = 0;
    counters.evictedKeys = 0;
    counters.errorReplies = 0;
    counters.protocolErrors = 0;
    for (const other of this.#others) other.reset();
    for (const sampler of [this.#operations, this.#inputBytes, this.#outputBytes]) sampler.reset();
  }

  #add(command: RunnableCommand): CommandCounts {
    const counts = new CommandCounts(command.name);
    this.#byCommand.set(command, counts);
    return counts;
  }
}

export function newCounters(): ServerCounters {
  return {
    connectionsReceived: 0,
    commandsProcessed: 0,
    rejectedConnections: 0,
    reads: 0,
    writes: 0,
    netInputBytes: 0,
    netOutputBytes: 0,
    keyspaceHits: 0,
    keyspaceHitsBeforeReset: 0,
    keyspaceMisses: 0,
    expiredKeys: 0,
    evictedKeys: 0,
    errorReplies: 0,
    protocolErrors: 0,
  };
}

/** The mean of the last samples of a running counter, as Redis' instantaneous_* values. */
class RateSampler {
  #rates: number[] = [];
  #lastValue = 0;
  #lastMs = 0;

  sample(value: number, nowMs: number): void {
    const elapsedMs = nowMs - this.#lastMs;
    if (this.#lastMs > 0 && elapsedMs > 0) {
      this.#rates.push((Math.max(0, value - this.#lastValue) * 1000) / elapsedMs);
      if (this.#rates.length > RATE_SAMPLES) this.#rates.shift();
    }
    this.#lastValue = value;
    this.#lastMs = nowMs;
  }

  perSecond(): number {
    if (this.#rates.length === 0) return 0;
    return this.#rates.reduce((sum, rate) => sum + rate, 0) / this.#rates.length;
  }

  reset(): void {
    this.#rates = [];
    this.#lastValue = 0;
  }
}
