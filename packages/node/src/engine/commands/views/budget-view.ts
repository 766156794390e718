/**
 * How a command states its cost. Work is counted in nanoseconds of a slow core (a 2 GHz Xeon) and memory in bytes. A cost follows
 * from the request and the keys alone, so it is equal on all replicas, and changing one needs a new feature level.
 */
import type { EntryRef, KeyspaceApi, ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";

export interface ValueSize {
  /** 0 for a plain byte string. */
  readonly elements: number;
  readonly bytes: number;
}

/** Keys are identified by their argument index. Inspecting one records no access, hit or miss. */
export interface Estimate {
  readonly featureLevel: number;
  readonly argv: Argv;
  readonly keyspace: KeyspaceApi;
  /** The command is part of a transaction or script, whose commands share one budget. */
  readonly isShared: boolean;
  /** More work cannot change the outcome, so an estimate that is itself expensive may stop. */
  readonly isOverBudget: boolean;
  /** Each of these three ignores an amount that is negative or NaN, which a malformed request can produce. */
  work(ns: number): void;
  /** Memory that is garbage when the command has finished. */
  temporary(bytes: number): void;
  /** What the data grows by, beyond the arguments themselves. */
  store(bytes: number): void;
  /** A value that grows or moves may briefly exist twice. That memory must be available, but is not charged. */
  mayCopy(bytes: number): void;
  /** Work for at most `most` elements. `count` is called for the real number only where the difference can matter. */
  workFor(most: number, nsEach: number, count: () => number): void;
  /** The entry, or 0 if the key is missing or has another type than the given one. */
  find(index: number, type?: ValueType): EntryRef;
  /** Returns the number of elements of a key. */
  length(index: number): number;
  /**
   * Returns the size of a key's entry, without the separate memory pages in which a large collection keeps its
   * elements.
   */
  valueBytes(index: number): number;
  /**
   * Returns the full size. This visits all memory pages of the value, so only commands that read the whole value should
   * use it.
   */
  size(index: number): ValueSize;
  /** Declares the key's approximate size afterwards, for the later commands of a transaction in a log below feature level 12. */
  expect(index: number, size: ValueSize): void;
}

/** Adds what a command costs beyond the fixed charges for itself, its arguments and their bytes. It must accept malformed requests. */
export type Cost = (estimate: Estimate) => void;

/** What a running command sees of its request's budget. */
export interface BudgetView {
  /** The temporary memory that `require` would still accept. */
  readonly memoryLeftBytes: number;
  /**
   * Charges a cost that depends on the contents of values, such as those that SORT looks up. It refuses the command by throwing, so
   * a write may call it only while it can still leave everything unchanged.
   */
  require(workNs: number, temporaryBytes: number): void;
  /** Like `require` for the worst case of the next step, but charges nothing. */
  check(workNs: number): void;
  /** Like `require` for compiled code, which stays in memory. */
  requireCode(workNs: number, bytes: number): void;
}

/** The settings that limit a request. */
export type BudgetLimit =
  | "request-work-limit"
  | "busy-reply-threshold"
  | "request-memory-limit"
  | "work-limit"
  | "memory-quota"
  | "maxmemory";

/** Refuses a request. The message names the estimate, the limit and the setting that raises it. */
export class OverBudget extends Error {
  readonly limit: BudgetLimit;

  constructor(limit: BudgetLimit, message: string) {
    super(message);
    this.name = "OverBudget";
    this.limit = limit;
  }

  get replyText(): string {
    const lacksMemory = this.limit === "maxmemory" || this.limit === "memory-quota";
    return `${lacksMemory ? "OOM" : "ERR"} ${this.message}`;
  }
}
