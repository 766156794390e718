/**
 * Pauses writes at the source and verifies that the cluster has the same keys. All keys are compared before the pause,
 * so during it only the keys that have been written since need a quick check. Keyspace events do not name all of those
 * keys, so with them the pause includes a comparison of every key.
 */
import { CliError } from "../../errors.ts";
import { untilStopped } from "../../stop-signal.ts";
import {
  compareAll,
  compareSome,
  findSuspects,
  ComparisonReport,
  type Difference,
} from "../compare/comparison.ts";
import { counted } from "../import-report.ts";
import { keyId, takeKeys, KEYS_AT_ONCE, type DatabaseKey } from "../keys.ts";
import { runAt, type Primary } from "../sessions.ts";
import { requireNoMigration } from "../source/source-checks.ts";
import { EventFollower } from "./event-follower.ts";
import type { StreamFollower } from "./follower.ts";
import type { SlippedWrites, SourceHoldOptions } from "./source-hold.ts";

/** With this many changed keys, the comparison of all keys is interrupted to compare them. */
const UNVERIFIED_KEYS_MAX = 50_000;
/** How often the changed keys are compared before the pause, to leave few for the pause. */
const ROUNDS_MAX = 8;
const PAUSED_KEYS_WANTED = 100;
/** How often a small key is compared again if it was written during its comparison. A large one would be written again. */
const RETRIES_MAX = 2;
/** A paused primary does not reply to Sentinel, so the pause takes only this share of Sentinel's timeout. */
const SENTINEL_TIMEOUT_SHARE = 0.8;

export interface CutoverOptions extends SourceHoldOptions {
  readonly follower: StreamFollower | EventFollower;
  /** Rejects with the error that ends the import. */
  readonly failure: Promise<never>;
  readonly slipped: SlippedWrites;
}

export class CutoverReport {
  comparison: ComparisonReport;
  /** From the start of the pause to the result. Null if writes were not paused. */
  pausedMs: number | null = null;
  /** When the pause ends unless the hold renews it, in Unix milliseconds. Null unless the cutover succeeded. */
  pausedUntilMs: number | null = null;

  constructor(names: number) {
    this.comparison = new ComparisonReport(names);
  }

  lines(): string[] {
    return [...this.comparison.lines(), ...this.#verdict()];
  }

  toJSON(): unknown {
    const { comparison, pausedMs, pausedUntilMs } = this;
    const pausedUntil = pausedUntilMs === null ? null : new Date(pausedUntilMs).toISOString();
    return { verified: pausedUntil !== null, pausedMs, pausedUntil, comparison };
  }

  #verdict(): string[] {
    const { pausedMs, pausedUntilMs } = this;
    if (pausedMs === null) return ["No cutover: the sides differ. Writes were not paused."];
    if (pausedUntilMs === null) {
      return [`No cutover: the sides differ. Writes resumed after a pause of ${pausedMs} ms.`];
    }
    return [
      `Cutover verified after a write pause of ${pausedMs} ms.`,
      "Point the clients at Ferrite now. The source stays paused until they have left it or you press Ctrl-C, and then refuses writes.",
    ];
  }
}

export class Cutover {
  status = "comparing";
  readonly #options: CutoverOptions;
  readonly #report: CutoverReport;
  /** The keys that were written after they had last been checked, each with the number of its latest write. */
  readonly #unverified = new Map<string, number>();
  #writeCount = 0;

  constructor(options: CutoverOptions) {
    this.#options = options;
    this.#report = new CutoverReport(options.names);
  }

  /** The source stays paused only if the report says so. @throws CliError */
  async run(): Promise<CutoverReport> {
    const { follower, links, sides } = this.#options;
    if (!(follower instanceof EventFollower))
      follower.onWritten = (key) => this.#unverified.set(keyId(key), ++this.#writeCount);
    await this.#guarded(requireNoMigration(sides.source));
    while (!(await this.#guarded(this.#compareAll()))) {
      this.#options.notify("the source's primaries have changed; the comparison starts again");
    }
    if (this.#report.comparison.different > 0) return this.#report;
    const { generation } = links;
    await this.#guarded(requireNoMigration(sides.source));
    await this.#pauseAndVerify(generation);
    return this.#report;
  }

  /** Returns false after a failover or a moved slot, which makes SCAN miss keys. */
  async #compareAll(): Promise<boolean> {
    const { follower, links, sides, names } = this.#options;
    if ((await follower.catchUp()).some(({ isPrimary }) => !isPrimary)) {
      throw new CliError(
        "refused",
        "the source is a replica, but a cutover must pause its primary",
      );
    }
    const { generation } = links;
    this.#unverified.clear();
    const comparison = new ComparisonReport(names);
    this.#report.comparison = comparison;
    if (follower instanceof EventFollower) {
      await follower.verify(comparison, false);
      return true;
    }
    let busy: readonly DatabaseKey[] = [];
    let since = this.#writeCount;
    for await (const { compared, differences } of compareAll(sides)) {
      comparison.compared += compared;
      this.status = `${counted(comparison.compared)} compared`;
      const written = await this.#confirm(differences, since);
      if (busy.length < KEYS_AT_ONCE) busy = [...busy, ...written];
      if (this.#unverified.size >= UNVERIFIED_KEYS_MAX) await this.#checkUnverified();
      if (links.generation !== generation) return false;
      since = this.#writeCount;
    }
    for (let retry = 0; retry < RETRIES_MAX; retry++) busy = await this.#compareInFull(busy, true);
    for (let round = 0; round < ROUNDS_MAX && this.#unverified.size > PAUSED_KEYS_WANTED; round++) {
      await this.#checkUnverified();
    }
    await follower.catchUp();
    return links.generation === generation;
  }

  async #checkUnverified(): Promise<void> {
    const { sides, follower } = this.#options;
    for (let left = this.#unverified.size; left > 0; left -= KEYS_AT_ONCE) {
      const suspects = await findSuspects(sides, takeKeys(this.#unverified, KEYS_AT_ONCE));
      if (suspects.length > 0) await follower.catchUp();
      await this.#compareInFull(suspects.filter((key) => !this.#unverified.has(keyId(key))));
    }
  }

  /** See `#confirm`. */
  async #compareInFull(
    keys: readonly DatabaseKey[],
    skipsLarge = false,
  ): Promise<readonly DatabaseKey[]> {
    const since = this.#writeCount;
    return this.#confirm(await compareSome({ ...this.#options.sides, skipsLarge }, keys), since);
  }

  /** Reports the differences that no write after the number `since` explains, and returns the others, which are checked later. */
  async #confirm(
    differences: readonly Difference[],
    since: number,
  ): Promise<readonly DatabaseKey[]> {
    if (differences.length === 0) return [];
    await this.#options.follower.catchUp();
    const isWritten = (key: DatabaseKey): boolean =>
      (this.#unverified.get(keyId(key)) ?? 0) > since;
    for (const each of differences) if (!isWritten(each)) this.#report.comparison.add(each);
    return differences.filter(isWritten);
  }

  async #pauseAndVerify(generation: number): Promise<void> {
    const { primaries } = this.#options.sides.source.topology;
    const limitMs = this.#pauseLimitMs();
    this.status = "writes are paused";
    const startMs = performance.now();
    const untilMs = Date.now() + limitMs;
    const timeout = AbortSignal.timeout(limitMs);
    try {
      const verified = this.#guarded(this.#verifyPaused(primaries, limitMs, generation));
      await untilStopped(verified, timeout);
      const pausedMs = Math.ceil(performance.now() - startMs);
      if (timeout.aborted || pausedMs >= limitMs) {
        throw noCutover(`the pause of ${limitMs} ms ran out first (see --pause-timeout)`);
      }
      this.#report.pausedMs = pausedMs;
      if (this.#report.comparison.different === 0) this.#report.pausedUntilMs = untilMs;
    } finally {
      if (this.#report.pausedUntilMs === null) await this.#resume(primaries);
    }
  }

  #pauseLimitMs(): number {
    const { pauseTimeoutMs, sides, notify } = this.#options;
    const safeMs = Math.floor(sides.source.topology.downAfterMs * SENTINEL_TIMEOUT_SHARE);
    if (pauseTimeoutMs <= safeMs) return pauseTimeoutMs;
    notify(
      `the pause is limited to ${safeMs} ms, because Sentinel would replace a primary that is ` +
        "paused for its down-after-milliseconds",
    );
    return safeMs;
  }

  async #verifyPaused(
    primaries: readonly Primary[],
    limitMs: number,
    generation: number,
  ): Promise<void> {
    const { follower, links, slipped, sides } = this.#options;
    const { layout } = sides.source.topology;
    await Promise.all(
      primaries.map((one) =>
        runAt(sides.source.at(one), "CLIENT", "PAUSE", String(limitMs), "WRITE"),
      ),
    );
    const before = await follower.catchUp();
    follower.onSlipped = slipped.add;
    this.#options.notify("writes are paused at the source, and the last changes are copied");
    if (follower instanceof EventFollower) {
      // After a broken connection, the keys that were compared before may have been written unnoticed.
      do {
        ({ generation } = links);
        this.#report.comparison = new ComparisonReport(this.#options.names);
        await follower.verify(this.#report.comparison, true);
      } while (links.generation !== generation);
    }
    while (this.#unverified.size > 0) {
      const suspects = await findSuspects(sides, takeKeys(this.#unverified, KEYS_AT_ONCE));
      for (const each of await compareSome(sides, suspects)) this.#report.comparison.add(each);
    }
    const after = await follower.catchUp();
    // A replica that has left its primary may have been promoted, which the topology shows only later.
    const hasLostReplica = after.some(({ replicas }, at) => replicas < before[at]?.replicas);
    const hasMoved = sides.source.topology.layout !== layout || follower.hasMigratingKeys;
    if (links.generation !== generation || hasLostReplica || hasMoved) {
      throw noCutover("the source had a failover, lost a replica or moved slots during the pause");
    }
    if (slipped.count > 0 || this.#unverified.size > 0) {
      throw noCutover("the source accepted writes during the pause");
    }
    await requireNoMigration(sides.source);
  }

  async #resume(primaries: readonly Primary[]): Promise<void> {
    const outcomes = await Promise.allSettled(
      primaries.map((one) => runAt(this.#options.sides.source.at(one), "CLIENT", "UNPAUSE")),
    );
    for (const outcome of outcomes) {
      if (outcome.status === "fulfilled") continue;
      const problem = (outcome.reason as Error).message;
      this.#options.notify(`${problem}; if it is paused, it resumes when the pause runs out`);
    }
  }

  /** Ends the wait for `work` on Ctrl-C or a failed link, so that the pause is lifted before the connections close. */
  async #guarded<T>(work: Promise<T>): Promise<T> {
    const { stop, failure } = this.#options;
    const result = await untilStopped(Promise.race([work, failure]), stop);
    if (stop.aborted) throw noCutover("the import was interrupted");
    return result as T;
  }
}

export function noCutover(reason: string): CliError {
  return new CliError("refused", `no cutover: ${reason}; the clients must keep using the source`);
}
