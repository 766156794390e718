/** What INFO says about commands, errors and rates. */
import type { RunnableCommand, LookupCounters } from "../../engine/commands/command.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { TlsStatistics } from "./tls-statistics.ts";

/** The fixed cost of a write, which is not measured. */
const WRITE_MICROSECONDS = 2;
/** The minimum estimate for a potentially slow write, such as a script or a union, because fast calls say little about the next one. */
export const UNCERTAIN_MICROSECONDS_MIN = 50;
/** The window of the moving average. One sample at most doubles the estimate, because the machine may have stalled. */
const REMEMBERED_WRITES = 16;

/**
 * Estimates the apply time of this node's writes in flight. Every later write on any node waits for them, and their size is a poor measure:
 * 5 MB of scripts can outlast any timeout. Network and disk time do not count, so pipelines can still fill a high-latency link.
 */
export class QueuedWork {
  /** An integer, so that it returns exactly to 0 when all writes have completed. */
  microseconds = 0;
  readonly #microsecondsMax: number;

  constructor(workMsMax: number) {
    this.#microsecondsMax = workMsMax * 1000;
  }

  /** A client may use as much as is still free. So a single client gets half, and several converge to equal shares. */
  hasRoom(ownMicroseconds: number): boolean {
    return ownMicroseconds < this.#microsecondsMax - this.microseconds;
  }
}

/** The moving average of one command's apply time. */
export class RecentWork {
  #microseconds = 1;

  took(tookMs: number): void {
    const known = this.#microseconds;
    const change = (tookMs * 1000 - known) / REMEMBERED_WRITES;
    this.#microseconds = Math.max(1, known + Math.min(change, known));
  }

  expectedMicroseconds(isShort: boolean): number {
    const least = isShort ? 0 : UNCERTAIN_MICROSECONDS_MIN;
    return Math.max(least, Math.round(this.#microseconds) + WRITE_MICROSECONDS);
  }
}

/**
 * Commands whose duration hardly depends on the data. Reading the clock twice would be a large part of their cost, so only one call in 64
 * is timed. All other commands are always timed.
 */
export const FAST_COMMANDS: ReadonlySet<string> = new Set(
  `decr decrby del echo exec exists expire get getbit getset hexists hget hincrby hlen hset hsetnx hstrlen incr incrby llen lpush
   mset persist pexpire ping psetex pttl rpush sadd scard select set setex setnx sismember strlen time ttl type unlink xlen zadd
   zcard zincrby zscore`.split(/\s+/),
);

/** A larger request is never treated as brief. */
export const FAST_REQUEST_BYTES_MAX = 4096;

const NANOSECONDS_MAX = 1_000_000_000;
const RANGE_COUNT = 3072;
/** The first bucket bound of LATENCY HISTOGRAM. Each further one is twice the previous. */
const FIRST_END_NANOSECONDS = 1024;

/**
 * The latency histogram of one command, with buckets no wider than 1/128 of their values. They match those of Redis, so LATENCY HISTOGRAM
 * and INFO latencystats report the same numbers.
 *
 *   nanoseconds   0 ... 255      one range each
 *                 256 ... 511    128 ranges of 2
 *                 512 ... 1023   128 ranges of 4, and so on up to a second
 */
export class LatencyHistogram {
  readonly #counts = new Uint32Array(RANGE_COUNT);
  #total = 0;

  add(milliseconds: number): void {
    const nanoseconds = Math.min(NANOSECONDS_MAX, Math.max(0, Math.round(milliseconds * 1e6)));
    this.#counts[rangeOf(nanoseconds)]++;
    this.#total++;
  }

  /** In microseconds. */
  percentile(percent: number): number {
    const wanted = Math.max(1, Math.floor((percent / 100) * this.#total + 0.5));
    let seen = 0;
    let range = 0;
    while (range < RANGE_COUNT - 1 && (seen += this.#counts[range]) < wanted) range++;
    return endOf(range) / 1000;
  }

  /**
   * Returns the cumulative distribution: bucket upper bounds with the fraction of calls up to each. Empty buckets are
   * omitted.
   */
  shares(): readonly (readonly [microseconds: number, share: number])[] {
    const shares: [number, number][] = [];
    let seen = 0;
    let range = 0;
    for (let end = FIRST_END_NANOSECONDS; seen < this.#total; end *= 2) {
      const last = rangeOf(Math.min(end, NANOSECONDS_MAX));
      const before = seen;
      for (; range <= last; range++) seen += this.#counts[range];
      if (seen > before) shares.push([Math.floor(endOf(rangeOf(end)) / 1000), seen / this.#total]);
    }
    return shares;
  }
}

function rangeOf(nanoseconds: number): number {
  const shift = 24 - Math.clz32(nanoseconds | 0xff);
  return (shift << 7) + (nanoseconds >>> shift);
}

/** The largest number in a range. */
function endOf(range: number): number {
  const shift = Math.max(0, (range >> 7) - 1);
  return ((range - (shift << 7) + 1) << shift) - 1;
}

/** A command that repeats within this time has not stalled the cluster, so its next call is assumed to be similar. */
const ROUTINE_MS = 100;

/** Counts of one command; the hot path adds to the fields directly. */
export class CommandCounts {
  readonly name: string;
  /** Whether only a sample of its calls is timed. */
  readonly isBrief: boolean;
  readonly recentWork: RecentWork = new RecentWork();
  calls = 0;
  timedCalls = 0;
  timedMicroseconds = 0;
  /** Calls rejected before they ran, for example for arity, NOAUTH or unavailable writes. */
  rejectedCalls = 0;
  /** Calls that ran and replied with an error. */
  failedCalls = 0;
  /** The distribution of the timed calls; null if there were none, or `latency-tracking` is off. */
  latency: LatencyHistogram | null = null;
  #cameAtMs = -Infinity;

  constructor(name: string) {
    this.name = name;
    this.isBrief = FAST_COMMANDS.has(name);
  }

  /** For the fastest commands, this is estimated by timing one call in 64. */
  get microseconds(): number {
    return this.timedCalls === 0 ? 0 : (this.timedMicroseconds / this.timedCalls) * this.calls;
  }

  /** Records the arrival of a potentially slow call, and returns whether the command is frequent. */
  cameAt(nowMs: number): boolean {
    const isRoutine = nowMs - this.#cameAtMs < ROUTINE_MS;
    this.#cameAtMs = nowMs;
    return isRoutine;
  }

  /** With `isTracked` (latency-tracking), the call is also added to the histogram. */
  addTimed(milliseconds: number, isTracked: boolean): void {
    this.timedCalls++;
    this.timedMicroseconds += milliseconds * 1000;
    if (isTracked) (this.latency ??= new LatencyHistogram()).add(milliseconds);
  }
}

/** The cumulative counters of INFO. */
export class ServerCounters {
  connectionsReceived = 0;
  commandsProcessed = 0;
  rejectedConnections = 0;
  /** The number of socket reads and writes for clients. */
  reads = 0;
  writes = 0;
  netInputBytes = 0;
  netOutputBytes = 0;
  /** Reads count their hits and misses here. */
  readonly lookups: LookupCounters = { hits: 0, misses: 0 };
  /** The hits that CONFIG RESETSTAT has removed from `keyspaceHits`. */
  keyspaceHitsBeforeReset = 0;

  expiredKeys = 0;
  evictedKeys = 0;
  errorReplies = 0;
  protocolErrors = 0;

  get keyspaceHits(): number {
    return this.lookups.hits;
  }

  get keyspaceMisses(): number {
    return this.lookups.misses;
  }
}

/** Bounds the number of distinct error codes, because scripts can invent their own. */
const CODES_MAX = 128;
/** The longest error code. Redis examines 32 bytes, including the leading "-". */
const CODE_LENGTH_MAX = 30;
/** Line breaks end a code like spaces do, so that a script's error cannot inject lines into INFO. */
const CODE_END = /[ \r\n]/;

/** An error without a code counts as ERR. */
export function codeOf(text: string): string {
  const end = text.search(CODE_END);
  return end >= 0 && end <= CODE_LENGTH_MAX ? text.slice(0, end) : "ERR";
}

const RATE_SAMPLES = 16;

export class Statistics {
  /** The durations of a sample of non-write calls. CONFIG RESETSTAT does not reset them. */
  readonly durations: DurationCounts = new DurationCounts();
  readonly #counters: ServerCounters;
  readonly #errors = new Map<string, number>();
  readonly #byCommand = new Map<RunnableCommand, CommandCounts>();
  /** Caches the last lookup, because each request needs its counts several times. */
  #lastCommand: RunnableCommand | null = null;
  #lastCounts = new CommandCounts("");
  readonly #operations = new RateSampler();
  readonly #inputBytes = new RateSampler();
  readonly #outputBytes = new RateSampler();
  readonly #tls: TlsStatistics;

  constructor(counters: ServerCounters, tls: TlsStatistics) {
    this.#counters = counters;
    this.#tls = tls;
  }

  of(command: RunnableCommand): CommandCounts {
    if (command === this.#lastCommand) return this.#lastCounts;
    this.#lastCommand = command;
    let counts = this.#byCommand.get(command);
    if (counts === undefined)
      this.#byCommand.set(command, (counts = new CommandCounts(command.name)));
    return (this.#lastCounts = counts);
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
    return [...this.#errors].toSorted((one, other) => (one[0] < other[0] ? -1 : 1));
  }

  countError(code: string): void {
    this.#counters.errorReplies++;
    const counted = this.#errors.get(code);
    if (counted !== undefined || this.#errors.size < CODES_MAX)
      this.#errors.set(code, (counted ?? 0) + 1);
  }

  /** CONFIG RESETSTAT. */
  reset(): void {
    this.#byCommand.clear();
    this.#lastCommand = null;
    this.#errors.clear();
    const counters = this.#counters;
    const keyspaceHitsBeforeReset = counters.keyspaceHitsBeforeReset + counters.keyspaceHits;
    const lookups = Object.assign(counters.lookups, { hits: 0, misses: 0 });
    Object.assign(counters, new ServerCounters(), { lookups, keyspaceHitsBeforeReset });
    this.#tls.reset();
    for (const sampler of [this.#operations, this.#inputBytes, this.#outputBytes]) sampler.reset();
  }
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
