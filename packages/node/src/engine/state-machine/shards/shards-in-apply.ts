/**
 * Applies the internal writes of a sharded cluster: changes of the slot map, copies of the shared state, and the steps
 * of moves (slot migrations). The first shard owns the map and the shared state. A repair rebuilds the map from the
 * slots that each shard claims to hold, for example after a restore from a backup.
 */
import type { User, UsersChange, UserTable } from "@ferrite/acl";
import { isSharedSetting, MAX_MEMORY } from "../../commands/agreed-settings.ts";
import { sharedLevel } from "../../commands/shared-level.ts";
import { LEVEL_0_2, LEVEL_0_3 } from "../../feature-level.ts";
import * as maps from "../../shards/map-changes.ts";
import {
  ISOLATION_SETTING,
  isolationRule,
  votingShards,
  FIRST_SHARD,
  hasEnded,
  shardOf,
  type SlotMap,
} from "../../shards/slot-map.ts";
import { withClaims, withoutEmptyParticipants } from "../../shards/repair.ts";
import {
  claimsOf,
  isSending,
  SlotState,
  type ShardRecord,
  type ShardState,
  type StrictRule,
} from "../../shards/shard-state.ts";
import { ALL_SLOTS, formatSlots, slotOf } from "../../shards/slots.ts";
import { ValueAwaited } from "../atomic-requests.ts";
import { ownMemoryError, ReplicaError } from "../errors.ts";
import {
  applyLoneTargetWrite,
  applyPurge,
  nextEpoch,
  skipLostTokens,
  applySourceWrite,
  applyTargetWrite,
  withoutImport,
  type StepOutcome,
} from "./moves-in-apply.ts";
import { copiedRevisions, inherit, restoredState } from "./newer-state.ts";
import {
  decodeShardWrite,
  reportAtLevel,
  type CopyWrite,
  type MapWrite,
  type ShardWrite,
  type IsolationWrite,
} from "./shard-writes.ts";
import {
  configuresAtOnce,
  hasShardRepair,
  inheritsSharedState,
  sharesAllSettings,
} from "../../replay/level-rules.ts";
import type { ClusterSettings } from "../cluster-settings.ts";
import { NODE_ONLY } from "../write-check.ts";
import { NODE_ACTOR_ID } from "../batch.ts";
import type { ReplicatedState } from "../replicated-state.ts";
import { firstMap } from "../../shards/map-changes.ts";

export const NOT_SHARDED = "ERR this cluster is not sharded; FERRITE.SHARD ADD adds a shard";
export const NOT_EMPTY =
  "ERR a new shard must have no keys and no users of its own; start it with empty data directories";
const OUTDATED =
  "ERR the search indexes need a later release than this group runs; upgrade all its members";
const REPAIRING = "RETRY the shards are settling who owns which slots";
const RESTORED = { repair: { id: "", isRestored: true } };
const UNUSED = {
  definitionsRevision: 0,
  outgoing: null,
  incoming: null,
  cleanupIndex: 0,
  hiddenKeys: 0,
};

export function applyShardWrite(
  machine: ReplicatedState,
  word: string,
  index: number,
): StepOutcome {
  return guarded(machine, () => run(machine, decodeShardWrite(word), index));
}

function guarded(machine: ReplicatedState, step: () => StepOutcome): StepOutcome {
  try {
    return step();
  } catch (error) {
    if (error instanceof ValueAwaited || error instanceof ReplicaError) throw error;
    const own = ownMemoryError("shard write", error);
    if (own !== null) throw own;
    machine.listener.commandThrew("shard write", error);
    return "ERR internal error in a write of the shards";
  }
}

function run(machine: ReplicatedState, write: ShardWrite, index: number): StepOutcome {
  const { shards } = machine;
  const refusal = refusalOf(machine, write);
  if (refusal !== null) return refusal;
  if (write.kind === "copy") return copy(machine, write, index);
  if (write.kind === "first" || write.kind === "change") {
    if (!shards.isSharded) return enable(machine, write);
  } else if (!shards.isSharded) return NOT_SHARDED;
  if (isMapWrite(write)) {
    if (shards.isSecondary) return "ERR this is not the first shard";
    return watchingRule(shards, machine.settings, () => changeMap(machine, write, index));
  }
  if (write.kind === "inherit") {
    const before = machine.users.all();
    const { revision } = machine.users;
    watchingRule(shards, machine.settings, () => inherit(machine, write.offered));
    if (machine.users.revision !== revision)
      machine.listener.usersChanged(usersDifference(before, machine.users, "replace"), index);
    return 0;
  }
  if (write.kind === "confirmRule" || write.kind === "exclude" || write.kind === "readmit")
    return applyIsolationWrite(shards, write, index);
  // The slots that this shard has claimed in a repair must not change until the repair ends.
  if (shards.record!.repair !== undefined) return REPAIRING;
  switch (write.kind) {
    case "freeze": {
      const outcome = applySourceWrite(machine, write, index);
      // Serving a blocked client would change a frozen key. Its node submits the request again and is redirected.
      dropWaiters(machine, (state) => state === SlotState.Frozen);
      return outcome;
    }
    case "begin":
    case "abort":
    case "give":
    case "fail":
      return applySourceWrite(machine, write, index);
    case "import": {
      // A chunk may change pages that have moved to disk since the earlier chunks.
      let outcome: StepOutcome = 0;
      machine.atomic.runStep(
        machine.silentContext,
        () => (outcome = guarded(machine, () => applyTargetWrite(machine, write, index))),
      );
      return outcome;
    }
    case "open":
    case "own":
      return applyTargetWrite(machine, write, index);
    case "purge":
      return applyPurge(machine, write);
    case "decline":
    case "adopt":
      return applyLoneTargetWrite(machine, write, index);
    default:
      return "ERR unknown write of the shards";
  }
}

function dropWaiters(
  { shards, waiting }: ReplicatedState,
  isLost: (state: SlotState) => boolean,
): void {
  const stateOf = (key: string): SlotState => shards.stateOf(slotOf(Buffer.from(key, "latin1")));
  waiting.dropWhere(({ keys }) => keys.some((key) => isLost(stateOf(key))));
}

function isMapWrite(write: ShardWrite): write is MapWrite {
  return ["first", "change", "group", "declare", "upgrade", "skipEmpty", "ended"].includes(
    write.kind,
  );
}

/** A user may request a change of the map. Only a node itself may make the other writes. */
function refusalOf({ check, reader, timeMs }: ReplicatedState, write: ShardWrite): string | null {
  if (write.kind !== "change") return reader.recordUserId === NODE_ACTOR_ID ? null : NODE_ONLY;
  const { kind } = write.change;
  const command = kind === "move" ? "cluster|migrateslots" : `ferrite.shard|${kind}`;
  return check.commandRefusal(reader, timeMs, command);
}

function enable(
  { shards, keyspace, waiting, members, settings }: ReplicatedState,
  write: MapWrite & { readonly first: maps.GroupReport },
): StepOutcome {
  if (write.kind === "change" && write.change.kind !== "add") return NOT_SHARDED;
  if (keyspace.sizeOf(0) !== keyspace.size) {
    return "ERR a sharded cluster has only database 0, and other databases hold keys";
  }
  const isServeChosen = settings.current.isolatedShards === "serve";
  const first = {
    ...firstMap(write.first),
    ...(sharesAllSettings(members.level) && {
      sharedSettings: isServeChosen ? [ISOLATION_SETTING] : [],
    }),
  };
  const map = write.kind === "change" ? maps.withChange(first, write.change) : first;
  if (typeof map === "string") return map;
  shards.restore({ id: FIRST_SHARD, clusterId: map.lineage, map, owned: ALL_SLOTS, ...UNUSED });
  if (members.level === LEVEL_0_3) settings.adoptIsolationDefault();
  // The keys of a blocked client may span slots, so its node must submit the request again to have it checked.
  waiting.dropWhere(() => true);
  return 0;
}

function changeMap(machine: ReplicatedState, write: MapWrite, index: number): StepOutcome {
  const { shards, members } = machine;
  const record = shards.record!;
  if (write.kind === "first" && write.first.clusterId !== record.clusterId) {
    const first = reportAtLevel({ ...write.first, owned: record.owned }, members.level);
    const before = first.status === undefined ? withoutMoves(record, index) : RESTORED;
    shards.update({ ...before, clusterId: first.clusterId });
    if (inheritsSharedState(members.level))
      shards.update({ inherited: record.inherited ?? restoredState(machine) });
    if (hasShardRepair(members.level)) forgetConfirmedRules(shards, machine.settings);
    adoptMap(machine, maps.restoredMap(record.map, first), index);
    return 0;
  }
  if (write.kind === "group" && cannotCopyIndexes(machine, write.group)) return OUTDATED;
  const map = changedMap(record.map, write, members.level);
  if (typeof map === "string") return map;
  if (map !== record.map) adoptMap(machine, map, index);
  return 0;
}

/**
 * Whether a Raft group that joins as a shard runs a feature level too low for the search indexes. Groups that have
 * already joined are exempt.
 */
function cannotCopyIndexes(
  { shards, searchIndexes }: ReplicatedState,
  group: maps.GroupReport,
): boolean {
  const hasJoined = shardOf(shards.record!.map, group.id)?.clusterId === group.clusterId;
  return !hasJoined && (group.status?.level ?? LEVEL_0_2) < searchIndexes.neededLevel();
}

function changedMap(map: SlotMap, write: MapWrite, level: number): SlotMap | string {
  switch (write.kind) {
    case "first":
      return maps.withGroup(map, reportAtLevel(write.first, level), false);
    case "group":
      return maps.withGroup(map, reportAtLevel(write.group, level), write.isInvited);
    case "change":
      return maps.withChange(map, write.change);
    case "declare":
      return maps.withDeclaration(map, write.count);
    case "upgrade":
      if (!sharesAllSettings(Math.min(level, sharedLevel(map))) || map.sharedSettings !== undefined)
        return map;
      return maps.withSharedSettings(map, write.keepsServe ? [ISOLATION_SETTING] : []);
    case "skipEmpty":
      return withoutEmptyParticipants(map);
    case "ended":
      return maps.withEndedMove(map, write.moveId, write.failure);
    default:
      return "ERR unknown write of the shards";
  }
}

function adoptMap(machine: ReplicatedState, map: SlotMap, index: number): void {
  const { shards, members } = machine;
  const record = shards.record!;
  const entry = shardOf(map, record.id);
  if (entry?.repair !== undefined && hasShardRepair(members.level)) {
    shards.update({ map, ...fenced(record, entry.repair.id, index) });
    // The first shard adds its own claims to the map here. Other shards send theirs with their next request to it.
    const claimed = shards.isSecondary
      ? map
      : withClaims(map, record.id, claimsOf(shards.record!)!);
    if (claimed !== map) adoptMap(machine, claimed, index);
  } else if (entry !== undefined && record.repair !== undefined) {
    const { repair: _repair, inherited: _inherited, ...rest } = record;
    skipLostTokens(machine);
    const idle = { outgoing: null, incoming: null, cleanupIndex: index };
    shards.restore({ ...rest, ...nextEpoch(machine), ...idle, map, owned: entry.slots });
    dropWaiters(machine, (state) => state !== SlotState.Owned);
  } else {
    // A move ends only when its target owns the slots or never will, so an import of an ended move can be deleted.
    const isAbandoned = record.incoming !== null && hasEnded(map, record.incoming.moveId);
    shards.update({ map, ...(isAbandoned ? withoutImport(record, index) : {}) });
  }
}

/**
 * Starts a repair on this shard, which aborts its unfinished moves. A prepared (complete) import stays, because it may
 * be the only copy of its slots.
 */
function fenced(record: ShardRecord, id: string, index: number): Partial<ShardRecord> {
  const { outgoing, incoming, repair } = record;
  return {
    repair: { id, isRestored: repair?.isRestored ?? false },
    ...(isSending(outgoing) ? { outgoing: { ...outgoing, phase: "aborted" } } : {}),
    ...(incoming?.phase === "importing" ? withoutImport(record, index) : {}),
  };
}

/**
 * Forgets all moves when a shard joins without a repair, because move IDs and log indexes may be used again after a
 * restore.
 */
function withoutMoves(record: ShardRecord, index: number): Partial<ShardRecord> {
  return { ...withoutImport(record, index), outgoing: null, incoming: null };
}

function copy(machine: ReplicatedState, write: CopyWrite, index: number): StepOutcome {
  const { shards, users } = machine;
  const { id, clusterId, parts: shared } = write;
  const { record } = shards;
  const knownFirst = record?.map.shards[0].clusterId ?? null;
  const joins = record?.clusterId !== clusterId || knownFirst !== write.first;
  if (joins) {
    if (knownFirst !== write.knownFirst) return "RETRY the first shard has changed";
    if (isAheadOfOffer(machine, write)) return "RETRY this shard has a newer state to offer";
    const refusal = joinRefusal(machine, write);
    if (refusal !== null) return refusal;
    const map = shared.map!;
    if (record === null) shards.restore({ ...UNUSED, owned: [], id, clusterId, map });
    else if (!isInRepair(machine, map, id))
      shards.update({ ...withoutMoves(record, index), clusterId });
    else if (record.clusterId !== clusterId) shards.update({ ...RESTORED, clusterId });
    adoptMap(machine, map, index);
  } else if (shared.map !== undefined && shared.map.revision > record.map.revision) {
    adoptMap(machine, shared.map, index);
  }
  const { definitions, settings } = shared;
  if (
    settings !== undefined &&
    hasShardRepair(machine.members.level) &&
    (joins || settings.revision > (shards.record!.settingsRevision ?? -1))
  ) {
    const { sharedSettings = [] } = shards.record!.map;
    const isCopied = (name: string): boolean =>
      (name !== MAX_MEMORY || configuresAtOnce(machine.members.level)) &&
      (joins || isSharedSetting(name) || sharedSettings.includes(name));
    const { words } = settings;
    machine.settings.copyShared(words.filter((_word, at) => isCopied(words[at - (at % 2)])));
    shards.update({ settingsRevision: settings.revision });
  }
  if (
    definitions !== undefined &&
    (joins || definitions.revision > shards.record!.definitionsRevision)
  ) {
    machine.scripts.libraries.restoreRecord(definitions.libraries);
    machine.searchIndexes.restore(definitions.searchIndexes);
    shards.update({ definitionsRevision: definitions.revision });
  }
  if (shared.users !== undefined && (joins || shared.users.revision > users.revision)) {
    // The copy is exact, so user IDs and revisions mean the same on all shards.
    const before = users.all();
    users.restore(shared.users);
    machine.listener.usersChanged(usersDifference(before, users, "replace"), index);
  }
  return 0;
}

function isAheadOfOffer(machine: ReplicatedState, { offered }: CopyWrite): boolean {
  if (offered === undefined) return false;
  const { users, definitions, settings } = copiedRevisions(machine);
  return users > offered.users || definitions > offered.definitions || settings > offered.settings;
}

function isInRepair({ members }: ReplicatedState, map: SlotMap, id: number): boolean {
  return hasShardRepair(members.level) && shardOf(map, id)?.repair !== undefined;
}

function joinRefusal(machine: ReplicatedState, { id, parts }: CopyWrite): string | null {
  const { keyspace, users } = machine;
  const { record } = machine.shards;
  const { map } = parts;
  if (map === undefined || parts.users === undefined || parts.definitions === undefined) {
    return "RETRY the first shard has changed";
  }
  if (record === null && (keyspace.size > 0 || users.revision > 0)) return NOT_EMPTY;
  const slots = shardOf(map, id)?.slots;
  const isSame = record === null || (record.id === id && record.map.lineage === map.lineage);
  const hasItsSlots =
    slots !== undefined && formatSlots(slots) === formatSlots(record?.owned ?? []);
  return isSame && (hasItsSlots || isInRepair(machine, map, id))
    ? null
    : "ERR this group's data does not match the first shard's slot map";
}

export function usersDifference(
  before: readonly User[],
  users: UserTable,
  kind: UsersChange["kind"],
): UsersChange {
  const former = new Map(before.map((user) => [user.id, user]));
  const changed = users
    .all()
    .map((after) => ({ before: former.get(after.id) ?? null, after }))
    .filter((pair) => pair.before?.describe() !== pair.after.describe());
  const removed = before.filter(({ id }) => users.byId(id) === undefined);
  return { revision: users.revision, kind, changed, removed };
}

// Applies the writes that decide whether a shard serves clients while it cannot reach the others.
// cluster/shards/DESIGN.md has the safety argument.

/** A write that is outdated changes nothing. */
export function applyIsolationWrite(
  shards: ShardState,
  write: IsolationWrite,
  index: number,
): number {
  const record = shards.record!;
  if (write.kind === "exclude") shards.update({ excludedIndex: index });
  else if (write.kind === "readmit") {
    const { excludedIndex, ...rest } = record;
    if (excludedIndex === write.excludedIndex) shards.restore(rest);
  } else if (record.strictRule !== undefined && coversRule(write, record.strictRule)) {
    const before = record.strictRule.confirmed;
    const confirmed = record.map.shards
      .flatMap(({ clusterId }) => clusterId ?? [])
      .filter((clusterId) => clusterId === write.clusterId || before.includes(clusterId));
    shards.update({ strictRule: { ...record.strictRule, confirmed } });
  }
  return 0;
}

/** Whether a group that has copied these revisions follows the rule. */
export function coversRule(
  copied: Pick<StrictRule, "revision" | "mapRevision">,
  rule: StrictRule,
): boolean {
  return copied.revision >= rule.revision && (copied.mapRevision ?? 0) >= (rule.mapRevision ?? 0);
}

/** Runs a change of the first shard's map or settings. If it alters the rule or the voting shards, each group must confirm them again. */
export function watchingRule<Result>(
  shards: ShardState,
  settings: ClusterSettings,
  change: () => Result,
): Result {
  const before = ruleText(shards, settings);
  const result = change();
  const after = ruleText(shards, settings);
  if (after !== null && after !== before) forgetConfirmedRules(shards, settings);
  return result;
}

/** Identifies what an isolated shard needs in order to serve. Null if it needs nothing. */
function ruleText({ record }: ShardState, { current }: ClusterSettings): string | null {
  const rule = record === null ? "serve" : isolationRule(record.map, current.isolatedShards);
  if (rule === "serve") return null;
  const voting = rule === "majority" ? votingShards(record!.map) : [];
  return [rule, ...voting.map(({ id, clusterId }) => `${id}=${clusterId}`)].join();
}

/** Any other shard may still follow an earlier rule, so each must confirm the current one. */
export function forgetConfirmedRules(shards: ShardState, { revision }: ClusterSettings): void {
  const { map } = shards.record!;
  const ofMap = map.sharedSettings === undefined ? {} : { mapRevision: map.revision };
  shards.update({ strictRule: { revision, ...ofMap, confirmed: [] } });
}
