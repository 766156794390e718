/**
 * Measures the time that each user's requests take on this node, and makes a user wait that has had more than its share.
 * See "Fairness between users" in server/redis/DESIGN.md.
 */
import type { User, UserTable } from "@ferrite/acl";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";
import { UNCERTAIN_MICROSECONDS_MIN } from "./statistics.ts";

/** A user competes for this long after its last request. */
export const COMPETITION_MS = 1000;
/** The interval at which the shares are computed again. */
const PERIOD_MS = 100;
/** The weight of the last period in a user's measured part of the time. */
const PERIOD_WEIGHT = 0.3;
/** A user is assumed to want this multiple of the time that it gets, so that it can grow to an equal share. */
const DEMAND_FACTOR = 2;
/** A request that runs this long without a break delays everybody, however little the others ask for. */
export const LONG_RUN_MS = 50;
/** How far a user's time may be ahead of its share, and of its `work-per-sec`, before it waits. */
const SHARE_BURST_MS = 250;
const BUDGET_BURST_MS = 1000;
/** A waiting user is examined at least this often, because the others may have stopped. */
const REVIEW_MS = 100;
/** A long run counts at most this multiple of the process's CPU time, so that a paused machine is not a user's fault. */
const WALL_TIME_FACTOR_MAX = 4;
/** The expected apply time of a competing user's writes in flight, if it has all of the time. It begins at one script. */
export const WINDOW_MICROSECONDS_MAX = 20_000;
/** What a write and each of its bytes cost outside apply, where the nodes copy, send and store many users' writes together. */
const WRITE_MS = 0.005;
const WRITE_BYTE_MS = 0.000_04;
const WINDOW_DECAY = 0.8;
const SLOW_WRITE_DECAY = 7 / 8;

/** What a user has done on this node. The time also covers the writes that it has sent to other nodes. */
export class UserTotals {
  commands = 0;
  errors = 0;
  inputBytes = 0;
  outputBytes = 0;
  workMs = 0;
  /** The time during which its requests were held back. */
  waitedMs = 0;
}

export class UserAccount {
  /** The user as of its last change. */
  user: User;
  totals: UserTotals = new UserTotals();
  /** Whether it competes with another user, or has a `work-per-sec`. Otherwise its requests never wait here. */
  isLimited: boolean;
  /** The measured part of this node's time, and the part that it may have. */
  used = 0;
  share = 1;
  /** These times are monotonic. The user has paid for its work once both of the first two have passed. */
  shareDueAtMs = -Infinity;
  budgetDueAtMs = -Infinity;
  activeUntilMs = -Infinity;
  heldAtMs = -Infinity;
  /** It is counted among the users that run long requests until then. */
  slowUntilMs = -Infinity;
  periodMs = 0;
  /** Its time in the turn with the number `turn` (client-turns.ts). */
  turnMs = 0;
  turn = -1;
  /** The expected apply time of its writes in flight, the most in this period, and the limit. */
  queuedMicroseconds = 0;
  peakMicroseconds = 0;
  windowMicroseconds: number = UNCERTAIN_MICROSECONDS_MIN;
  /** The time of its slowest recent writes, which it is assumed to repeat. */
  slowWriteMicroseconds = 0;
  /** Resume the connections that wait. */
  waiters: (() => void)[] = [];
  hasTimer = false;

  constructor(user: User) {
    this.user = user;
    this.isLimited = user.workMsPerSecondMax > 0;
  }

  resetTotals(): void {
    this.totals = new UserTotals();
  }

  /** One of its writes was timed. */
  wrote(tookMs: number): void {
    const keptMicroseconds = this.slowWriteMicroseconds * SLOW_WRITE_DECAY;
    this.slowWriteMicroseconds = Math.floor(Math.max(tookMs * 1000, keptMicroseconds));
  }

  /** Adds the expected time of a write in flight, or removes it. */
  queue(microseconds: number): void {
    this.queuedMicroseconds += microseconds;
    this.peakMicroseconds = Math.max(this.peakMicroseconds, this.queuedMicroseconds);
    const hasRoom = microseconds < 0 && this.queuedMicroseconds <= this.windowMicroseconds / 2;
    if (!hasRoom || this.waiters.length === 0) return;
    const windowMax = WINDOW_MICROSECONDS_MAX * Math.min(this.share, this.budgetShare);
    const doubled = Math.min(2 * this.windowMicroseconds, windowMax);
    this.windowMicroseconds = Math.max(doubled, UNCERTAIN_MICROSECONDS_MIN);
    this.wake();
  }

  /** The part of the time that `work-per-sec` allows. */
  get budgetShare(): number {
    return this.user.workMsPerSecondMax === 0 ? Infinity : this.user.workMsPerSecondMax / 1000;
  }

  /** The first connection goes last, because it may take all that is free and then be the first to wait again. */
  wake(): void {
    const { waiters } = this;
    this.waiters = [];
    for (let at = 1; at <= waiters.length; at++) waiters[at % waiters.length]();
  }
}

/** A user's requests have run for `LONG_RUN_MS` or more without a break. The end is a monotonic time. */
export interface LongRun {
  readonly user: string;
  readonly tookMs: number;
  readonly endedMs: number;
}

export interface UserAccountsPorts {
  users(): UserTable;
  after(milliseconds: number, run: () => void): void;
  monotonicMs(): number;
  processorMs(): number;
  /** See `ConnectionLimits`. */
  readonly sharesTime: boolean;
}

export class UserAccounts {
  lastLongRun: LongRun | null = null;
  readonly #ports: UserAccountsPorts;
  readonly #byId = new Map<number, UserAccount>();
  readonly #active = new Set<UserAccount>();
  #running: UserAccount | null = null;
  #sinceMs = 0;
  #periodStartMs = 0;
  #processorMs: number;

  constructor(ports: UserAccountsPorts) {
    this.#ports = ports;
    this.#processorMs = ports.processorMs();
  }

  /** The number of users that have had a request lately. */
  get activeCount(): number {
    return this.#active.size;
  }

  all(): readonly UserAccount[] {
    return [...this.#byId.values()];
  }

  /** Null for the node's own requests, and for a user that no longer exists. */
  of(userId: number | null): UserAccount | null {
    if (userId === null || userId === NODE_ACTOR_ID) return null;
    const known = this.#byId.get(userId);
    if (known !== undefined) return known;
    const user = this.#ports.users().byId(userId);
    return user === undefined ? null : this.#byId.getOrInsert(userId, new UserAccount(user));
  }

  /** Call after each change of the users. */
  usersChanged(): void {
    for (const [id, account] of this.#byId) {
      const user = this.#ports.users().byId(id);
      if (user === undefined) this.#byId.delete(id);
      else account.user = user;
      account.isLimited = this.#competes(account) || account.budgetShare < Infinity;
      if (account.budgetShare === Infinity) account.budgetDueAtMs = -Infinity;
    }
  }

  /** The time from `nowMs` on is this user's, or nobody's. Returns the user whose time it was. */
  run(account: UserAccount | null, nowMs: number): UserAccount | null {
    const before = this.#running;
    if (before !== null) this.#charge(before, nowMs);
    this.#running = account;
    this.#sinceMs = nowMs;
    if (account === null) return before;
    const isNew = account.activeUntilMs === -Infinity;
    account.activeUntilMs = nowMs + COMPETITION_MS;
    if (isNew) this.#active.add(account);
    if (isNew || nowMs - this.#periodStartMs >= PERIOD_MS) this.#divide(nowMs);
    return before;
  }

  /** See `ApplyListener.userRuns`. */
  apply(userId: number | null): void {
    const account = this.of(userId);
    if (account !== this.#running) this.run(account, this.#ports.monotonicMs());
  }

  /** Whether the running user's next request has to wait. Ask only while the user `isLimited`. */
  holds(account: UserAccount, isWrite: boolean): boolean {
    if (this.#dueAtMs(account) > this.#sinceMs) return true;
    const { queuedMicroseconds: queued, windowMicroseconds, waiters } = account;
    return isWrite && queued > 0 && (queued >= windowMicroseconds || waiters.length > 0);
  }

  /** The running user, who `isLimited`, submits a write. */
  submits(account: UserAccount, bytes: number): void {
    const costMs = WRITE_MS + bytes * WRITE_BYTE_MS;
    const sinceMs = this.#sinceMs;
    // The cost is only an estimate, so it must not slow down a user to whom the others leave all the time.
    const othersMs = costMs / account.share - costMs;
    account.shareDueAtMs = Math.max(account.shareDueAtMs, sinceMs - SHARE_BURST_MS) + othersMs;
    account.budgetDueAtMs =
      Math.max(account.budgetDueAtMs, sinceMs - BUDGET_BURST_MS) + costMs / account.budgetShare;
  }

  /** Calls `resume` when `holds` may have another result. */
  wait(account: UserAccount, resume: () => void): void {
    account.waiters.push(resume);
    if (!account.hasTimer) this.#watch(account, this.#sinceMs);
  }

  /** Call a few times per second. */
  runMaintenance(): void {
    this.#processorMs = this.#ports.processorMs();
    if (this.#active.size > 0) this.#divide(this.#ports.monotonicMs());
  }

  #watch(account: UserAccount, sinceMs: number): void {
    const leftMs = this.#dueAtMs(account) - sinceMs;
    account.hasTimer = leftMs > 0;
    if (!account.hasTimer) return;
    account.heldAtMs = sinceMs;
    this.#ports.after(Math.min(Math.ceil(leftMs), REVIEW_MS), () => {
      const nowMs = this.#ports.monotonicMs();
      account.totals.waitedMs += nowMs - sinceMs;
      this.#watch(account, nowMs);
      if (!account.hasTimer) account.wake();
    });
  }

  #dueAtMs(account: UserAccount): number {
    const { shareDueAtMs, budgetDueAtMs } = account;
    return this.#competes(account) ? Math.max(shareDueAtMs, budgetDueAtMs) : budgetDueAtMs;
  }

  #competes(account: UserAccount): boolean {
    return (
      this.#ports.sharesTime && this.#active.size > (account.activeUntilMs === -Infinity ? 0 : 1)
    );
  }

  /** Work costs its time divided by the user's share, which the clock pays off. */
  #charge(account: UserAccount, nowMs: number): void {
    const sinceMs = this.#sinceMs;
    const isLong = nowMs - sinceMs >= LONG_RUN_MS && this.#ports.sharesTime;
    const tookMs = isLong ? this.#ranLong(account, nowMs) : nowMs - sinceMs;
    account.totals.workMs += tookMs;
    account.periodMs += tookMs;
    // A user that is alone owes only for its last long run, in case another user has been waiting unseen.
    if (!account.isLimited && !isLong) return;
    const share = isLong ? Math.min(account.share, this.#shareOfSlowUsers(nowMs)) : account.share;
    const owedMs = this.#competes(account) ? account.shareDueAtMs : -Infinity;
    account.shareDueAtMs = Math.max(owedMs, sinceMs - SHARE_BURST_MS) + tookMs / share;
    if (account.budgetShare === Infinity) return;
    account.budgetDueAtMs =
      Math.max(account.budgetDueAtMs, sinceMs - BUDGET_BURST_MS) + tookMs / account.budgetShare;
  }

  /** Returns the time that the user is charged. */
  #ranLong(account: UserAccount, nowMs: number): number {
    const stalledMs = nowMs - this.#sinceMs;
    const processorBeforeMs = this.#processorMs;
    this.#processorMs = this.#ports.processorMs();
    const tookMs = Math.min(
      stalledMs,
      (this.#processorMs - processorBeforeMs) * WALL_TIME_FACTOR_MAX,
    );
    // Nobody could send a request meanwhile.
    for (const other of this.#active) other.activeUntilMs += stalledMs;
    account.slowUntilMs = nowMs + 2 * tookMs;
    account.windowMicroseconds = UNCERTAIN_MICROSECONDS_MIN;
    this.lastLongRun = { user: account.user.name, tookMs, endedMs: nowMs };
    return tookMs;
  }

  /** All other users together get one more such share. */
  #shareOfSlowUsers(nowMs: number): number {
    const slow = this.#byId.values().filter(({ slowUntilMs }) => slowUntilMs >= nowMs);
    return 1 / (1 + slow.toArray().length);
  }

  /** Divides the time equally between the active users, and among the rest what the modest ones leave (max-min fairness). */
  #divide(nowMs: number): void {
    const periodMs = nowMs - this.#periodStartMs;
    const endsPeriod = periodMs >= PERIOD_MS;
    if (endsPeriod) this.#periodStartMs = nowMs;
    const before = [...this.#active];
    for (const account of before) {
      if (endsPeriod) endPeriod(account, periodMs);
      if (account.activeUntilMs > nowMs) continue;
      this.#active.delete(account);
      account.activeUntilMs = -Infinity;
      account.used = 0;
      account.windowMicroseconds = UNCERTAIN_MICROSECONDS_MIN;
    }
    const demands = Array.from(this.#active, demandOf).sort((one, other) => one - other);
    // The level at which the time would be used up if the user that wants most took all that it could get.
    let left = 1;
    let count = demands.length;
    for (const demand of demands.slice(0, -1)) {
      if (demand > left / count) break;
      left -= demand;
      count--;
    }
    for (const account of before) {
      account.share = left / Math.max(count, 1);
      account.isLimited = this.#competes(account) || account.budgetShare < Infinity;
    }
  }
}

function demandOf({ used, budgetShare }: UserAccount): number {
  return Math.min(used * DEMAND_FACTOR, budgetShare);
}

function endPeriod(account: UserAccount, periodMs: number): void {
  account.used += (account.periodMs / periodMs - account.used) * PERIOD_WEIGHT;
  account.periodMs = 0;
  // A window stays only about as large as it is needed, because all of it could be filled with slow requests.
  const neededMicroseconds = Math.max(2 * account.peakMicroseconds, UNCERTAIN_MICROSECONDS_MIN);
  if (neededMicroseconds < account.windowMicroseconds)
    account.windowMicroseconds = Math.max(
      neededMicroseconds,
      account.windowMicroseconds * WINDOW_DECAY,
    );
  account.peakMicroseconds = account.queuedMicroseconds;
}
