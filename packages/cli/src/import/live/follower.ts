/**
 * Copies the queued changes and repairs stale slots. It does one step at a time, so an older value never overwrites a
 * newer one.
 */
import { isDeepStrictEqual } from "node:util";
import { untilStopped } from "../../stop-signal.ts";
import { bytesText } from "../../terminal/progress-line.ts";
import { compareAll, type ComparedBatch, type Sides } from "../compare/comparison.ts";
import { counted, type ImportReport } from "../import-report.ts";
import type { OnConflict } from "../key-request.ts";
import { keyId, toBytes, type DatabaseKey } from "../key-scan.ts";
import { readLibraries, runLibraryCommand, writeLibraries } from "../library-writer.ts";
import { DATABASES, KEYS_AT_ONCE } from "../limits.ts";
import type { IndexCopier } from "../search/index-copier.ts";
import type { ChangeQueue } from "./change-queue.ts";
import { KeyCopier } from "./key-copier.ts";
import type { PrimaryState, SourceLinks } from "./source-links.ts";

export interface FollowerOptions {
  readonly sides: Sides;
  readonly queue: ChangeQueue;
  readonly links: SourceLinks;
  readonly indexes: IndexCopier | null;
  readonly report: ImportReport;
  readonly onConflict: OnConflict;
  /** If the cluster had keys of its own, a key that the source lacks may be one of them and must not be deleted. */
  readonly wasEmpty: boolean;
}

interface Repair {
  readonly batches: AsyncGenerator<ComparedBatch>;
  readonly generation: number;
  compared: number;
}

export class Follower {
  /** If set, receives the ID of every key that is copied. */
  copiedKeys: Set<string> | null = null;
  readonly #options: FollowerOptions;
  #repair: Repair | null = null;
  #lastLibraryCommand: readonly Buffer[] = [];
  /** When the oldest change of the batch that is being copied was queued. */
  #copyingSinceMs = Infinity;

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  /** The lag is the age of the oldest change that is known and not yet copied. */
  get status(): string {
    const { queue, links, report } = this.#options;
    const sinceMs = Math.min(this.#copyingSinceMs, queue.oldestMs, links.unreadSinceMs);
    const lagSeconds = Math.max(0, performance.now() - sinceMs) / 1000;
    return [
      `lag ${lagSeconds.toFixed(1)} s`,
      ...(links.isLinked ? [] : ["waiting for a primary"]),
      ...(this.#repair === null ? [] : [`${counted(this.#repair.compared)} checked again`]),
      `${counted(queue.size)} queued`,
      `${bytesText(links.unreadBytes)} unread`,
      `${report.changed} changes copied`,
    ].join(", ");
  }

  /** @throws CliError */
  async keepUp(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      const { progress } = this.#options.queue;
      if (!(await this.#step())) await untilStopped(progress, stop);
    }
  }

  /**
   * Copies all writes that the source has acknowledged until now. Then it stops, because a busy source never runs out of
   * changes. @throws CliError
   */
  async catchUp(): Promise<readonly PrimaryState[]> {
    const { queue, links } = this.#options;
    for (;;) {
      const states = await links.check();
      const isCurrent = (): boolean => links.isLinked && states.every(({ feed }) => !feed.isClosed);
      const isBehind = (): boolean =>
        links.staleSlots.length > 0 || states.some(({ feed, offset }) => feed.offset < offset);
      while (isCurrent() && isBehind()) {
        const { progress } = queue;
        if (!(await this.#step())) await progress;
      }
      // The queue is ordered, so this count covers every key that changed before the check.
      for (let left = queue.size; left > 0 && isCurrent(); left -= KEYS_AT_ONCE) {
        await this.#copyQueued();
      }
      await this.#copyDefinitions();
      if (isCurrent() && !isBehind()) return states;
    }
  }

  /** Returns false if there was nothing to do. */
  async #step(): Promise<boolean> {
    const { queue, links } = this.#options;
    // A server without a link may have lost its keys, which must not be copied as deletions.
    if (!links.isLinked) return false;
    const hasWork = queue.size > 0 || links.staleSlots.length > 0;
    await this.#copyQueued();
    await this.#copyDefinitions();
    if (links.staleSlots.length > 0) await this.#repairBatch();
    return hasWork;
  }

  async #copyQueued(): Promise<void> {
    const { queue } = this.#options;
    this.#copyingSinceMs = queue.oldestMs;
    await this.#copy(queue.take(KEYS_AT_ONCE));
    this.#copyingSinceMs = Infinity;
  }

  async #copy(keys: readonly DatabaseKey[]): Promise<void> {
    const { sides, report } = this.#options;
    for (const [database, group] of Map.groupBy(keys, (key) => key.database)) {
      const cluster = await sides.cluster.of(database);
      const source = await sides.source.of(database);
      const copier = new KeyCopier({ ...sides, source, cluster, report, pass: "later" });
      await copier.copy(group.map(({ name }) => name));
      for (const key of group) this.copiedKeys?.add(keyId(key));
    }
  }

  async #copyDefinitions(): Promise<void> {
    const { queue, sides, indexes, report } = this.#options;
    for (const command of queue.libraryCommands.splice(0)) {
      // A library is loaded on every primary of a cluster, and each one reports it.
      if (isDeepStrictEqual(command, this.#lastLibraryCommand)) continue;
      this.#lastLibraryCommand = command;
      if (await runLibraryCommand(sides.cluster.first, command, report)) report.changed++;
    }
    if (!queue.hasIndexChanges) return;
    queue.hasIndexChanges = false;
    for (const name of queue.aliasNames.splice(0)) indexes?.aliasNames.add(name);
    await indexes?.copy();
  }

  /** Compares the next keys of the stale slots, and copies or deletes those that differ. */
  async #repairBatch(): Promise<void> {
    const { sides, links, queue, report, wasEmpty, onConflict } = this.#options;
    const { generation, staleSlots } = links;
    if (this.#repair?.generation !== generation) {
      await this.#repair?.batches.return(undefined);
      this.#repair = { batches: compareAll(sides, staleSlots), generation, compared: 0 };
    }
    const { done, value } = await this.#repair.batches.next();
    if (done === true) {
      this.#repair = null;
      if (links.generation === generation) links.staleSlots = [];
      const libraries = await readLibraries(await sides.source.of(0), report);
      await writeLibraries(sides.cluster.first, libraries, { report, onConflict });
      queue.hasIndexChanges = true;
      return;
    }
    this.#repair.compared += value.compared;
    for (const { database, name, kind } of value.differences) {
      if (database >= DATABASES) {
        report.leaveOutOnce("changedElsewhere", toBytes(name), String(database));
      } else if (kind === "extra" && !wasEmpty) {
        report.leaveOutOnce("notDeleted", toBytes(name), String(database));
      } else queue.add({ database, name });
    }
  }
}
