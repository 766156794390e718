/** Writes the earlier values of `ferrite undo` through the importer's channel, and reports the outcome for each key. */
import type { Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import { openCluster } from "../import/cluster-topology.ts";
import { isWrittenWhole, type Writable } from "../import/key-request.ts";
import { buildHidden, wholeRequests } from "../import/key-writer.ts";
import { keyOfId, toBytes } from "../import/keys.ts";
import { ImportChannel, type Write } from "../import/import-channel.ts";
import { listenForStop, pause } from "../stop-signal.ts";
import { wordText } from "../terminal/key-text.ts";
import { printable } from "../terminal/table.ts";
import { timeText } from "../terminal/time-option.ts";
import type { World } from "../world.ts";
import { idText, INCOMPLETE, undoId, type RequestId } from "./history-options.ts";
import {
  commandText,
  keyFields,
  keyIdText,
  requestFields,
  type RequestRow,
} from "./list-requests.ts";
import type { ReplayedGroup, Timeline } from "./timeline.ts";
import { UndoPlan, type PlannedKey, type UndoFlags } from "./undo-plan.ts";

/** The log is read again after this many keys or bytes, because the cluster refuses more conditions the older they are. */
const ROUND_KEYS = 2000;
const ROUND_BYTES: number = 8 * 1024 * 1024;
/** The undo gives up if no key could be written for this long. */
const STALLED_MS_MAX = 120_000;
const RETRY_MS = 50;

/** What happens to a key. */
type Outcome = "restored" | "deleted" | "expired" | "unchanged" | "left_alone" | "refused";

const OUTCOME_TEXTS: Readonly<Record<Outcome, readonly [done: string, planned: string]>> = {
  restored: ["restored", "to restore"],
  deleted: ["deleted", "to delete"],
  expired: [
    "absent because the earlier value has expired",
    "to be absent because the earlier value has expired",
  ],
  unchanged: ["already as before", "already as before"],
  left_alone: ["left alone", "to leave alone"],
  refused: ["refused", "refused"],
};

/** Returns the exit status. @throws CliError, BackupError */
export async function undo(
  timeline: Timeline,
  id: RequestId | undefined,
  flags: UndoFlags,
): Promise<number> {
  const { world } = timeline;
  using plan = new UndoPlan(timeline, flags);
  await plan.make(id);
  const outcomes = new Map<PlannedKey, Outcome>();
  const subject = id === undefined ? timeText(flags.since!) : (plan.first?.id ?? idText(id));
  try {
    if (plan.keys.size > 0) await new Rounds(plan, flags, outcomes).run(world, subject);
  } catch (error) {
    const done = `${outcomes.size} of ${plan.keys.size} keys are done`;
    if (outcomes.size > 0)
      world.complain(`ferrite: ${done}; the same command continues with the others`);
    throw error;
  }
  report(world, plan, outcomes, flags);
  const all = new Set(outcomes.values());
  return all.has("refused") ? 1 : all.has("left_alone") ? INCOMPLETE : 0;
}

type KeyWrite = Write & { readonly planned: PlannedKey };

/** Each round sends keys on the condition that they are as the replay has last seen them. The log then shows which were written. */
class Rounds {
  readonly #plan: UndoPlan;
  readonly #flags: UndoFlags;
  readonly #outcomes: Map<PlannedKey, Outcome>;
  /** For each large value that is built under a hidden name, the commands that put it in place. */
  readonly #built = new Map<PlannedKey, readonly (readonly Word[])[]>();
  /** What the write that was sent last does to each key. */
  readonly #sent = new Map<PlannedKey, Outcome>();

  constructor(plan: UndoPlan, flags: UndoFlags, outcomes: Map<PlannedKey, Outcome>) {
    this.#plan = plan;
    this.#flags = flags;
    this.#outcomes = outcomes;
  }

  async run(world: World, subject: string): Promise<void> {
    const plan = this.#plan;
    if (this.#flags.dryRun) {
      for (const key of plan.keys.values())
        this.#outcomes.set(key, this.#settled(key, this.#ownerOf(key)) ?? this.#effectOn(key));
      return;
    }
    using signals = listenForStop(world.process, { ignoreInterrupt: false });
    using cluster = await openCluster(world, this.#flags);
    plan.importId = undoId(plan.replay.endMs, subject);
    await using channel = await ImportChannel.open(cluster, plan.importId);
    await this.#writeAll(channel, signals.stop);
  }

  async #writeAll(channel: ImportChannel, stop: AbortSignal): Promise<void> {
    const plan = this.#plan;
    const outcomes = this.#outcomes;
    const pending = new Set(plan.keys.values());
    for (let progressMs = performance.now(); pending.size > 0;) {
      // The changes of consumer groups are stamped only since the import began, so this comes first.
      await plan.catchUp();
      plan.replay.progress.draw(() => `${outcomes.size} of ${plan.keys.size} keys`);
      // Building one large value can take longer than the limit.
      const stepsLeft = (): number => pending.size - this.#built.size;
      const before = stepsLeft();
      const writes = await this.#nextWrites(pending, channel);
      if (stop.aborted && pending.size > 0)
        throw new CliError("interrupted", "the undo was interrupted");
      if (stepsLeft() < before) progressMs = performance.now();
      else if (performance.now() - progressMs > STALLED_MS_MAX)
        throw new CliError(
          "refused",
          "the cluster changes faster than this command can follow its log",
        );
      if (writes.length === 0 && pending.size > 0) await pause(RETRY_MS);
      await channel.apply(writes, {
        isWanted: ({ planned }) => planned.refusal === null,
        refused: ({ planned }, text) => void (planned.refusal = text),
      });
    }
    plan.replay.progress.clear();
  }

  /** Removes the keys that are settled from `pending`. */
  async #nextWrites(
    pending: Set<PlannedKey>,
    channel: ImportChannel,
  ): Promise<readonly KeyWrite[]> {
    const writes: KeyWrite[] = [];
    let bytes = 0;
    for (const key of pending) {
      const owner = this.#ownerOf(key);
      const outcome = this.#settled(key, owner);
      if (outcome !== null) {
        this.#outcomes.set(key, outcome);
        pending.delete(key);
        this.#sent.delete(key);
      } else if (owner !== null) {
        const { database, name } = keyOfId(key.id);
        const bytesOfName = toBytes(name);
        const { changes } = owner.state.machine;
        const seen = [
          owner.name.shardId,
          changes.stamps.count,
          Number(owner.state.has(database, bytesOfName)),
        ];
        const condition = this.#flags.overwrite ? undefined : [bytesOfName, ...seen.map(String)];
        const unit = writes.length;
        for (const words of await this.#commandsFor(key, channel))
          writes.push({ database, words, key: bytesOfName, unit, condition, planned: key });
        this.#sent.set(key, this.#effectOn(key));
        bytes += key.saved?.lengthBytes ?? 0;
        if (writes.length >= ROUND_KEYS || bytes >= ROUND_BYTES) break;
      }
    }
    return writes;
  }

  /** Null if the key has to be written. */
  #settled(key: PlannedKey, owner: ReplayedGroup | null): Outcome | null {
    const plan = this.#plan;
    if (key.refusal !== null) return "refused";
    if (key.isWritten) {
      const { database, name } = keyOfId(key.id);
      const hasNoElementLeft =
        (key.saved?.type === "hash" || key.saved?.type === "set") &&
        owner?.state.hasNoElementLeft(database, toBytes(name), plan.replay.endMs) === true;
      return hasNoElementLeft ? "expired" : this.#sent.get(key)!;
    }
    const keeps = key.laterWork !== null && this.#flags.overwrite !== true;
    const isAbsent = key.saved === null || plan.hasExpired(key.saved);
    if (owner !== null && (key.laterWork !== null || isAbsent) && plan.isRight(key, owner))
      return key.saved !== null && isAbsent ? "expired" : "unchanged";
    return keeps ? "left_alone" : null;
  }

  #effectOn({ saved }: PlannedKey): Outcome {
    if (saved === null) return "deleted";
    return this.#plan.hasExpired(saved) ? "expired" : "restored";
  }

  /** Null while the key's slot is handed over, and the shards' logs were read before and after that. */
  #ownerOf(key: PlannedKey): ReplayedGroup | null {
    const name = toBytes(keyOfId(key.id).name);
    const owners = this.#plan.replay.groups.filter(
      (group) => group.liveIndex > 0 && group.owns(name),
    );
    return owners.length === 1 ? owners[0] : null;
  }

  async #commandsFor(
    key: PlannedKey,
    channel: ImportChannel,
  ): Promise<readonly (readonly Word[])[]> {
    const built = this.#built.get(key);
    if (built !== undefined) return built;
    const { database, name } = keyOfId(key.id);
    const value = this.#plan.valueOf(key);
    if (value === null) return [["UNLINK", toBytes(name)]];
    const writable = {
      ...value,
      database,
      name: toBytes(name),
      kind: value.type as Writable["kind"],
    };
    // The parts of a vector set would be quantized again.
    if (isWrittenWhole(writable) || value.type === "vectorset")
      return wholeRequests(writable, "replace");
    return this.#built.getOrInsert(key, await buildHidden(channel, writable, "replace"));
  }
}

function describe(request: RequestRow): string {
  const user = request.user === null ? "" : ` by ${wordText(toBytes(request.user))}`;
  return `${request.id} (${commandText(request)}${user} at ${timeText(request.timeMs)})`;
}

function report(
  world: World,
  { first, requestCount }: UndoPlan,
  outcomes: ReadonlyMap<PlannedKey, Outcome>,
  { dryRun = false, json, since }: UndoFlags,
): void {
  const counts = { restored: 0, deleted: 0, expired: 0, unchanged: 0, left_alone: 0, refused: 0 };
  for (const outcome of outcomes.values()) counts[outcome]++;
  const losesOrKeepsWork = (key: PlannedKey): boolean =>
    key.laterWork !== null && outcomes.get(key) !== "unchanged";
  const listed = outcomes
    .entries()
    .filter(([key]) => dryRun || key.refusal !== null || losesOrKeepsWork(key));
  if (json) {
    const keys = listed.map(([key, outcome]) => {
      const work = losesOrKeepsWork(key) ? key.laterWork : null;
      const later = typeof work === "string" ? { unknown: work } : work && requestFields(work);
      return {
        ...keyFields(key.id),
        outcome,
        changed_again: later,
        error: key.refusal ?? undefined,
      };
    });
    const head = {
      dry_run: dryRun,
      requests: requestCount,
      first_request: first && requestFields(first),
    };
    return world.print(JSON.stringify({ ...head, ...counts, keys: keys.toArray() }));
  }
  const textOf = (outcome: Outcome): string => OUTCOME_TEXTS[outcome][Number(dryRun)];
  for (const [key, outcome] of listed) {
    const work = losesOrKeepsWork(key) ? key.laterWork : null;
    const later =
      typeof work === "string"
        ? `may have changed again: ${work}`
        : work && `changed again in ${describe(work)}`;
    const reason = key.refusal === null ? later : printable(key.refusal);
    world.print(`${textOf(outcome)}: ${keyIdText(key.id)}${reason === null ? "" : `, ${reason}`}`);
  }
  if (first === null) return world.print("no selected request has changed a key");
  const requests = requestCount === 1 ? `request ${describe(first)}` : `${requestCount} requests`;
  if (since !== undefined)
    world.print(`the first selected request since ${timeText(since)} is ${describe(first)}`);
  const parts = (Object.keys(counts) as Outcome[]).filter((outcome) => counts[outcome] > 0);
  const advice = counts.left_alone > 0 ? " (--overwrite reverts those too)" : "";
  const keys = outcomes.size === 1 ? "1 key" : `${outcomes.size} keys`;
  world.print(
    `${requests} changed ${keys}: ${parts.map((outcome) => `${counts[outcome]} ${textOf(outcome)}`).join(", ")}${advice}`,
  );
}
