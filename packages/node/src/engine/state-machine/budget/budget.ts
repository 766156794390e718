/**
 * Limits the estimated CPU time (work) and memory of one request: a command, a transaction or a script. Apply has one
 * `Budget`, which reaches the same verdict on all replicas, and each node has another for its reads. Every method that
 * refuses throws `OverBudget`. See DESIGN.md.
 */
import type { User } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import { workLimitMs, type AgreedSettings } from "../../commands/agreed-settings.ts";
import { basicCost, COPY_NS } from "../../commands/costs.ts";
import { effort, EFFORT_NS } from "../../commands/effort.ts";
import {
  OverBudget,
  type BudgetView,
  type Cost,
  type ValueSize,
} from "../../commands/views/budget-view.ts";
import { Argv } from "../../resp/argv.ts";
import { CommandEstimate, fixedWorkNs } from "./command-estimate.ts";
import { selectedDatabase } from "../../commands/arguments/database.ts";
import type { KeyContext, RunnableCommand } from "../../commands/command.ts";
import { ownMemoryError } from "../errors.ts";
import { TransactionReader } from "../transaction-record.ts";
import type { WriteLookup } from "../write-client.ts";

const MIB = 1024 * 1024;
const NS_PER_MS = 1e6;
/**
 * A request may use this much even above the memory ceiling (`ceilingBytes`), so that clients can still read and
 * delete.
 */
export const MEMORY_ROOM_BYTES_MIN: number = 16 * MIB;
/** A transaction that `admitTransaction` has admitted may take this many times its budget. */
const TRANSACTION_TOLERANCE = 2;
/** V8's minor collections free less garbage than this, so it needs no full collection. */
export const LASTING_GARBAGE_BYTES_MIN: number = 8 * MIB;

/** Each request that exhausts its work divides the limit of its user's later requests in the same entry by this, down to the minimum. */
const OVERRUN_DIVISOR = 4;
export const OVERRUN_WORK_MS_MIN = 5;

export interface BudgetParts {
  readonly keyspace: KeyspaceApi;
  readonly settings: { readonly current: AgreedSettings };
  readonly members: { readonly level: number };
  /** The limit on the data plus the request's memory. */
  readonly ceilingBytes: () => number;
  /** Runs the garbage collector. No verdict depends on it. */
  readonly collectGarbage?: (() => void) | undefined;
}

export class Budget implements BudgetView {
  /** The work of the whole request so far. */
  workNs = 0;
  /** The memory of the running command: what it needs only while it runs, and what it adds to the data. */
  temporaryBytes = 0;
  storedBytes = 0;
  /** Refunds the garbage of the running script. It is asked to before a refusal for lack of memory. */
  collector: { collect(): void } | null = null;
  /** The user of the request, who may have a lower work limit. */
  user: User | undefined = undefined;
  /** How many of that user's requests in the current entry have exhausted their work. */
  overruns = 0;
  /** Whether this request has done most of its work and was then stopped. */
  hasOverrun = false;
  readonly #parts: BudgetParts;
  readonly #estimate: CommandEstimate;
  readonly #expected = new Map<string, ValueSize>();
  /** The heap of the running script. */
  #scriptBytes = 0;
  /** How far the running script may grow the data. */
  #scriptDataBytesMax = Infinity;
  #isInScript = false;
  #isInTransaction = false;
  #tolerance = 1;
  /** The ceiling for this request; 0 until it is needed. */
  #topBytes = 0;
  /** After one refusal the rest of a transaction is refused too. */
  #refusal: OverBudget | null = null;
  #workBeforeNs = 0;
  #writtenBeforeBytes = 0;
  #garbageBytes = 0;

  constructor(parts: BudgetParts) {
    this.#parts = parts;
    this.#estimate = new CommandEstimate(parts.keyspace, this);
  }

  /** A separate `Budget` for the same state, with another memory ceiling. */
  withCeiling(ceilingBytes: () => number): Budget {
    return new Budget({ ...this.#parts, ceilingBytes });
  }

  get featureLevel(): number {
    return this.#parts.members.level;
  }

  get workLeftNs(): number {
    const tolerance = this.#isInScript ? 1 : this.#tolerance;
    return this.#workLimitMs() * NS_PER_MS * tolerance - this.workNs;
  }

  /** The temporary memory that the request may still take. */
  get memoryLeftBytes(): number {
    const { requestMemoryBytesMax } = this.#parts.settings.current;
    const { copiedBytes } = this.#parts.keyspace.journal;
    const bytesMax = Math.min(
      requestMemoryBytesMax - copiedBytes,
      this.#roomBytes() - this.storedBytes,
    );
    return bytesMax - this.#scriptBytes - this.temporaryBytes;
  }

  /** Begins the next request. */
  begin(isInTransaction = false): void {
    this.workNs = 0;
    this.temporaryBytes = 0;
    this.storedBytes = 0;
    this.#topBytes = 0;
    this.#refusal = null;
    this.hasOverrun = false;
    this.#isInTransaction = isInTransaction;
    this.#tolerance = isInTransaction ? TRANSACTION_TOLERANCE : 1;
  }

  /** Begins a transaction of `requestBytes` that is rolled back if a command is refused, and so needs no estimate in advance. */
  beginTransaction(requestBytes: number): void {
    this.begin();
    this.#isInTransaction = true;
    this.#allowArguments(requestBytes);
  }

  /** Charges a command's estimate before it runs. Call `settle` after it has run. */
  admit(cost: Cost, argv: Argv, nowMs: number): void {
    const isShared = this.#isInTransaction || this.#isInScript;
    if (!isShared && cost === basicCost) return this.require(fixedWorkNs(argv), 0);
    if (this.#refusal !== null) throw this.#refusal;
    const estimate = this.#estimate;
    if (isShared) this.#parts.keyspace.cold.segments.worked(this.workNs);
    estimate.isShared = isShared;
    estimate.compute(cost, argv, nowMs);
    this.#workBeforeNs = this.workNs;
    this.temporaryBytes = 0;
    this.storedBytes = estimate.storedBytes;
    this.require(estimate.workNs, estimate.temporaryBytes);
    if (isShared || this.storedBytes > 0) this.#checkMemory(0);
    if (estimate.copiedBytes > 0) this.#checkRoom(this.storedBytes + estimate.copiedBytes);
    if (this.#isInScript)
      this.#checkGrowth(argv.ends[argv.count - 1] - argv.starts[0] + this.storedBytes);
    if (isShared) this.#startCounting();
  }

  /**
   * In a transaction or script, also charges the measured work beyond the estimate, because later commands share the
   * budget.
   */
  settle(): void {
    if (this.#isInTransaction || this.#isInScript) {
      const writtenBytes = this.#parts.keyspace.sizes.writtenBytes - this.#writtenBeforeBytes;
      const countedNs = effort.steps * EFFORT_NS + writtenBytes * COPY_NS;
      this.workNs = Math.max(this.workNs, this.#workBeforeNs + countedNs);
    }
    this.release();
  }

  /**
   * Counts the command's memory, and any value that it replaced, as garbage. Collects it early, because V8 would wait
   * too long on a full node.
   */
  release(): void {
    const bytes = this.temporaryBytes + this.storedBytes;
    this.temporaryBytes = 0;
    this.storedBytes = 0;
    this.discard(bytes);
  }

  /** Notes that `bytes` have become garbage. */
  discard(bytes: number): void {
    if (bytes < LASTING_GARBAGE_BYTES_MIN) return;
    this.#garbageBytes += bytes;
    if (this.#garbageBytes < this.#roomBytes() / 4) return;
    this.#garbageBytes = 0;
    this.#parts.collectGarbage?.();
  }

  /**
   * Begins a transaction of `requestBytes`, if the estimates of all its commands fit. `next` puts the next command into `argv` and
   * returns its cost, or null after the last. It serves transactions that only read, and the replay of logs before release 0.4.0.
   */
  admitTransaction(requestBytes: number, argv: Argv, nowMs: number, next: () => Cost | null): void {
    const estimate = this.#estimate;
    this.begin();
    estimate.isShared = true;
    estimate.expected = this.#expected;
    try {
      for (let cost = next(); cost !== null; cost = next()) {
        estimate.compute(cost, argv, nowMs);
        this.require(estimate.workNs, 0);
        this.storedBytes += estimate.storedBytes;
        if (estimate.copiedBytes > 0) this.#checkRoom(this.storedBytes + estimate.copiedBytes);
        if (estimate.storedBytes + estimate.temporaryBytes > 0)
          this.#checkMemory(estimate.temporaryBytes);
      }
    } finally {
      estimate.expected = null;
      if (this.#expected.size > 0) this.#expected.clear();
    }
    this.begin(true);
    this.#allowArguments(requestBytes);
  }

  /** The estimates omit arguments that get stored, because those have passed the `maxmemory` check. This makes room for them. */
  #allowArguments(requestBytes: number): void {
    this.#topBytes = this.#top() + requestBytes * TRANSACTION_TOLERANCE;
  }

  /** The running command starts a script, which keeps that command's temporary memory. */
  beginScript(): void {
    const { keyspace, settings, ceilingBytes } = this.#parts;
    // Without eviction or tiering, a runaway script that passed `maxmemory` would leave the cluster refusing all writes.
    const { maxMemoryPolicy, maxDiskBytes } = settings.current;
    const evicts =
      maxMemoryPolicy !== "noeviction" || (maxDiskBytes > 0 && !keyspace.cold.segments.isExhausted);
    this.#scriptDataBytesMax = evicts
      ? Infinity
      : Math.max(dataBytesBelow(ceilingBytes()), keyspace.sizes.totalBytes + MEMORY_ROOM_BYTES_MIN);
    this.#isInScript = true;
    this.#scriptBytes = this.temporaryBytes;
    this.temporaryBytes = 0;
  }

  /**
   * Records what the Lua interpreter has used. There is no check here, because the interpreter enforces the limits
   * itself.
   */
  spendInScript(workNs: number, bytes: number): void {
    this.workNs += workNs;
    this.#scriptBytes += bytes;
  }

  /** Takes back the charge for garbage of the script that is running or has just ended. */
  refundScript(bytes: number): void {
    if (this.#isInScript) this.#scriptBytes -= bytes;
    else this.temporaryBytes -= bytes;
  }

  endScript(): void {
    this.collector = null;
    this.#isInScript = false;
    this.temporaryBytes += this.#scriptBytes;
    this.#scriptBytes = 0;
    this.#startCounting();
  }

  require(workNs: number, temporaryBytes: number): void {
    this.check(workNs);
    if (temporaryBytes > 0) this.#checkMemory(temporaryBytes);
    this.workNs += workNs;
    this.temporaryBytes += temporaryBytes;
  }

  check(workNs: number): void {
    // No work limit is below 1 ms, so a smaller request skips reading the setting.
    if (this.workNs + workNs <= NS_PER_MS) return;
    if (workNs > this.workLeftNs) throw (this.#refusal = this.workRefusal(workNs));
  }

  requireCode(workNs: number, bytes: number): void {
    this.require(workNs, bytes);
    // SCRIPT LOAD is allowed above `maxmemory`, so many small scripts could otherwise add up to more than the ceiling.
    const { extraBytes, totalBytes } = this.#parts.keyspace.sizes;
    const roomBytes = this.#parts.ceilingBytes() - totalBytes;
    if (extraBytes > 0 && bytes > roomBytes) throw ceilingRefusal(bytes, roomBytes);
  }

  /** The error for a request that needs `workNs` more than it has been charged. */
  workRefusal(workNs: number): OverBudget {
    const neededMs = Math.ceil((this.workNs + workNs) / NS_PER_MS);
    const limitMs = this.#workLimitMs();
    const usualMs = this.#usualWorkLimitMs();
    this.hasOverrun = 2 * this.workNs >= limitMs * NS_PER_MS;
    const limit = usualMs === this.user?.workMsMax ? "work-limit" : "request-work-limit";
    const remedy =
      limitMs < usualMs
        ? `The limit is ${usualMs} ms again for the next request, but this one was sent together with another of the same user that exceeded it`
        : `Split it, or raise ${limit === "work-limit" ? "the user's work-limit" : limit}`;
    return new OverBudget(
      limit,
      `the request exceeds the work limit of ${limitMs} ms: its estimate is at least ${neededMs} ms. ${remedy}`,
    );
  }

  /** The error for a request that needs `bytes` more than it has been charged. */
  memoryRefusal(bytes: number): OverBudget {
    const { requestMemoryBytesMax } = this.#parts.settings.current;
    const neededBytes = this.#scriptBytes + this.temporaryBytes + bytes;
    const temporaryBytes = neededBytes + this.#parts.keyspace.journal.copiedBytes;
    if (temporaryBytes <= requestMemoryBytesMax)
      return ceilingRefusal(neededBytes + this.storedBytes, this.#roomBytes());
    return new OverBudget(
      "request-memory-limit",
      `the request exceeds the temporary memory limit of ${Math.floor(requestMemoryBytesMax / MIB)} MiB: its estimate is at least ` +
        `${Math.ceil(temporaryBytes / MIB)} MiB. Split it, or raise request-memory-limit`,
    );
  }

  /** Checks that a read's reply buffer may grow to `bytes`. `client-output-buffer-limit` applies instead of `request-memory-limit`. */
  checkReply(bytes: number): void {
    this.#checkRoom(bytes);
    this.storedBytes = bytes;
  }

  #workLimitMs(): number {
    const usualMs = this.#usualWorkLimitMs();
    if (this.overruns === 0) return usualMs;
    const loweredMs = Math.floor(usualMs / OVERRUN_DIVISOR ** this.overruns);
    return Math.min(usualMs, Math.max(loweredMs, OVERRUN_WORK_MS_MIN));
  }

  #usualWorkLimitMs(): number {
    const clusterMs = workLimitMs(this.#parts.settings.current, this.#parts.members.level);
    const ownMs = this.user === undefined ? 0 : this.user.workMsMax;
    return ownMs > 0 && ownMs < clusterMs ? ownMs : clusterMs;
  }

  #checkRoom(bytes: number): void {
    if (this.#scriptBytes + this.temporaryBytes + bytes > this.#roomBytes())
      this.collector?.collect();
    const neededBytes = this.#scriptBytes + this.temporaryBytes + bytes;
    if (neededBytes > this.#roomBytes())
      throw (this.#refusal = ceilingRefusal(neededBytes, this.#roomBytes()));
  }

  #checkMemory(bytes: number): void {
    if (bytes <= this.memoryLeftBytes) return;
    this.collector?.collect();
    if (bytes > this.memoryLeftBytes) throw (this.#refusal = this.memoryRefusal(bytes));
  }

  #checkGrowth(bytes: number): void {
    const roomBytes = this.#scriptDataBytesMax - this.#parts.keyspace.sizes.totalBytes;
    if (bytes > roomBytes) throw (this.#refusal = ceilingRefusal(bytes, roomBytes));
  }

  #startCounting(): void {
    effort.steps = 0;
    this.#writtenBeforeBytes = this.#parts.keyspace.sizes.writtenBytes;
  }

  #top(): number {
    const { keyspace, ceilingBytes } = this.#parts;
    return (this.#topBytes ||= Math.max(
      ceilingBytes(),
      keyspace.sizes.totalBytes + MEMORY_ROOM_BYTES_MIN,
    ));
  }

  #roomBytes(): number {
    const topBytes = this.#top();
    // A script asks this several times per command, and without `maxmemory` the size of the data does not matter.
    if (topBytes === Infinity) return topBytes;
    const { sizes, journal } = this.#parts.keyspace;
    return topBytes - sizes.totalBytes - journal.copiedBytes - journal.retainedBytes;
  }
}

function ceilingRefusal(neededBytes: number, roomBytes: number): OverBudget {
  return new OverBudget(
    "maxmemory",
    `the request exceeds the memory limit: its estimate is at least ${Math.ceil(neededBytes / MIB)} MiB more, and ` +
      `${Math.max(Math.floor(roomBytes / MIB), 0)} MiB are left. Split it, delete keys, or add memory and raise maxmemory`,
  );
}

// The memory ceiling: what the data and the memory of one request may take together.

/** Code, connections, the log cache, writes in flight and fragmentation. A node under load was measured at about 400 MiB. */
const NODE_OVERHEAD_BYTES = 448 * MIB;
/** The ceiling is above `maxmemory` by this part of it, and by at least `MARGIN_BYTES_MIN`. */
const MARGIN_PART = 1 / 8;
export const MARGIN_BYTES_MIN: number = 64 * MIB;
/**
 * The replicated size of the data is a little below the memory usage that is compared with `maxmemory`. This factor
 * allows for that.
 */
const COUNTED_PART = 15 / 16;

export interface NodeMemory {
  /** The memory of the container or machine. */
  readonly processBytes: number;
  /** The limit of the JavaScript heap. */
  readonly heapBytes: number;
}

/** `maxMemoryBytes` is 0 for no limit. */
export function writeCeiling(maxMemoryBytes: number, { processBytes }: NodeMemory): number {
  const marginBytes = Math.max(maxMemoryBytes * MARGIN_PART, MARGIN_BYTES_MIN);
  return Math.min((maxMemoryBytes || Infinity) + marginBytes, processBytes - NODE_OVERHEAD_BYTES);
}

/** A read affects only its own node, so a full cache may send large replies if that node has memory to spare. */
export function readCeiling(maxMemoryBytes: number, memory: NodeMemory): number {
  const spareBytes = Math.min(
    maxMemoryBytes + memory.heapBytes * MARGIN_PART,
    memory.processBytes - NODE_OVERHEAD_BYTES,
  );
  return Math.max(writeCeiling(maxMemoryBytes, memory), spareBytes);
}

/** The `maxmemory` from which a write ceiling was computed, or less if the memory of the process has limited it. */
export function maxMemoryOf(ceilingBytes: number): number {
  return Math.min(ceilingBytes / (1 + MARGIN_PART), ceilingBytes - MARGIN_BYTES_MIN);
}

/** An amount of data that is safely below the `maxmemory` from which a write ceiling was computed. */
export function dataBytesBelow(ceilingBytes: number): number {
  return maxMemoryOf(ceilingBytes) * COUNTED_PART;
}

// The costs of the commands in a transaction.

const reader = new TransactionReader();
const argv = new Argv();

/** INFO, PUBLISH and the like touch no key. */
const serverCost: Cost = (estimate) => estimate.work(5000);

export function costOf(command: RunnableCommand | null): Cost {
  if (command === null) return basicCost;
  return command.kind === "read" || command.kind === "write" ? command.cost : serverCost;
}

/** Charges a command of a transaction that only the client's node runs. @throws OverBudget */
export function admitRead(
  budget: Budget,
  command: RunnableCommand | null,
  context: KeyContext,
): void {
  try {
    budget.admit(costOf(command), context.argv, context.nowMs);
  } catch (error) {
    throw ownMemoryError("a read in a transaction", error) ?? error;
  }
  budget.release();
}

/**
 * The reply to EXEC if the valid transaction in `record[start, end)` is over budget, or null. It estimates a transaction that cannot be
 * rolled back: one that only reads, or one in a log before release 0.4.0.
 */
export function transactionRefusal(
  { budget, keyspace, nowMs }: KeyContext,
  commands: Pick<WriteLookup, "lookup">,
  record: Buffer,
  start: number,
  end: number,
): string | null {
  if (!(budget instanceof Budget)) return null;
  const { database } = keyspace;
  reader.open(record, start, end);
  try {
    budget.admitTransaction(end - start, argv, nowMs, () => {
      if (!reader.nextCommand(argv)) return null;
      const command = commands.lookup(argv);
      if (command?.kind === "edge") keyspace.database = selectedDatabase(argv) ?? keyspace.database;
      return costOf(command);
    });
    return null;
  } catch (error) {
    if (!(error instanceof OverBudget)) throw error;
    return `EXECABORT Transaction discarded because of: ${error.message}`;
  } finally {
    keyspace.database = database;
  }
}
