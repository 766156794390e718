/**
 * Applies the internal writes of a sharded cluster: changes of the slot map, copies of the shared state, and the steps
 * of moves (slot migrations). The first shard owns the map and the shared state. A repair rebuilds the map from the
 * slots that each shard claims to hold, for example after a restore from a backup.
 */
import type { User, UsersChange, UserTable, UserTableRecord } from "@ferrite/acl";
import { isSharedSetting } from "../../commands/agreed-settings.ts";
import { sharedLevel } from "../../commands/shared-level.ts";
import type { SearchIndexes } from "../../commands/search-indexes.ts";
import { LEVEL_0_2, LEVEL_0_3, LEVEL_0_4 } from "../../feature-level.ts";
import {
  firstMap,
  restoredMap,
  withChange,
  withDeclaration,
  withEndedMove,
  withGroup,
  withSharedSettings,
  type GroupReport,
} from "../../shards/map-changes.ts";
import { ISOLATION_SETTING } from "../../shards/majority.ts";
import { withClaims, withoutEmptyParticipants } from "../../shards/repair.ts";
import { claimsOf, isSending, SlotState, type ShardRecord } from "../../shards/shard-state.ts";
import { FIRST_SHARD, hasEnded, shardOf, type SlotMap } from "../../shards/slot-map.ts";
import { ALL_SLOTS, formatSlots, slotOf } from "../../shards/slots.ts";
import type { ApplyListener } from "../apply-listener.ts";
import { ValueAwaited } from "../atomic-requests.ts";
import { ownMemoryError, ReplicaError } from "../errors.ts";
import type { Scripts } from "../scripts/scripts.ts";
import type { WaitingService } from "../waiting-service.ts";
import {
  applyIsolationWrite,
  forgetConfirmedRules,
  isIsolationWrite,
  watchingRule,
} from "./isolation-in-apply.ts";
import {
  applyLoneTargetWrite,
  applyPurge,
  nextEpoch,
  skipLostTokens,
  applySourceWrite,
  applyTargetWrite,
  withoutImport,
  type MoveParts,
  type StepOutcome,
} from "./moves-in-apply.ts";
import {
  decodeShardWrite,
  reportAtLevel,
  type CopyWrite,
  type MapWrite,
  type ShardWrite,
} from "./shard-writes.ts";
import { hasShardRepair } from "../../replay/level-rules.ts";

export interface ShardParts extends MoveParts {
  readonly users: UserTable;
  readonly scripts: Scripts;
  readonly searchIndexes: SearchIndexes;
  readonly waiting: WaitingService;
}

export interface ShardWritePlace {
  readonly index: number;
  readonly listener: ApplyListener;
  /** Why the author of the record may not run this command, or null. Without a command, only a node may write the record. */
  refusal(command: string | null): string | null;
  /** See `AtomicRequests.attempt`. */
  attempt(step: () => void): void;
}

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
  parts: ShardParts,
  word: string,
  place: ShardWritePlace,
): StepOutcome {
  return guarded(place, () => run(parts, decodeShardWrite(word), place));
}

function guarded(place: ShardWritePlace, step: () => StepOutcome): StepOutcome {
  try {
    return step();
  } catch (error) {
    if (error instanceof ValueAwaited || error instanceof ReplicaError) throw error;
    const own = ownMemoryError("shard write", error);
    if (own !== null) throw own;
    place.listener.commandThrew("shard write", error);
    return "ERR internal error in a write of the shards";
  }
}

function run(parts: ShardParts, write: ShardWrite, place: ShardWritePlace): StepOutcome {
  const { shards, waiting } = parts;
  const { index, listener } = place;
  const refusal = place.refusal(commandOf(write));
  if (refusal !== null) return refusal;
  if (write.kind === "copy") return copy(parts, write, place);
  if (write.kind === "first" || write.kind === "change") {
    if (!shards.isSharded) return enable(parts, write, listener);
  } else if (!shards.isSharded) return NOT_SHARDED;
  if (isMapWrite(write)) {
    if (shards.isSecondary) return "ERR this is not the first shard";
    return watchingRule(shards, parts.settings, () => changeMap(parts, write, place));
  }
  if (isIsolationWrite(write)) return applyIsolationWrite(shards, write, index);
  // The slots that this shard has claimed in a repair must not change until the repair ends.
  if (shards.record!.repair !== undefined) return REPAIRING;
  switch (write.kind) {
    case "freeze": {
      const outcome = applySourceWrite(parts, write, index);
      // Serving a blocked client would change a frozen key. Its node submits the request again and is redirected.
      const isFrozen = (key: string): boolean =>
        shards.stateOf(slotOf(Buffer.from(key, "latin1"))) === SlotState.Frozen;
      waiting.dropWhere(({ keys }) => keys.some(isFrozen), listener);
      return outcome;
    }
    case "begin":
    case "abort":
    case "give":
    case "fail":
      return applySourceWrite(parts, write, index);
    case "import": {
      // A chunk may change pages that have moved to disk since the earlier chunks.
      let outcome: StepOutcome = 0;
      place.attempt(() => (outcome = guarded(place, () => applyTargetWrite(parts, write, index))));
      return outcome;
    }
    case "open":
    case "own":
      return applyTargetWrite(parts, write, index);
    case "purge":
      return applyPurge(parts, write);
    case "decline":
    case "adopt":
      return applyLoneTargetWrite(parts, write, index);
    default:
      return "ERR unknown write of the shards";
  }
}

function isMapWrite(write: ShardWrite): write is MapWrite {
  return ["first", "change", "group", "declare", "upgrade", "skipEmpty", "ended"].includes(
    write.kind,
  );
}

function commandOf(write: ShardWrite): string | null {
  if (write.kind !== "change") return null;
  return write.change.kind === "move"
    ? "cluster|migrateslots"
    : `ferrite.shard|${write.change.kind}`;
}

function enable(
  { shards, keyspace, waiting, members, settings }: ShardParts,
  write: MapWrite & { readonly first: GroupReport },
  listener: ApplyListener,
): StepOutcome {
  if (write.kind === "change" && write.change.kind !== "add") return NOT_SHARDED;
  if (keyspace.sizeOf(0) !== keyspace.size) {
    return "ERR a sharded cluster has only database 0, and other databases hold keys";
  }
  const isServeChosen = settings.current.isolatedShards === "serve";
  const first = {
    ...firstMap(write.first),
    ...(members.level >= LEVEL_0_4 && { sharedSettings: isServeChosen ? [ISOLATION_SETTING] : [] }),
  };
  const map = write.kind === "change" ? withChange(first, write.change) : first;
  if (typeof map === "string") return map;
  shards.restore({ id: FIRST_SHARD, clusterId: map.lineage, map, owned: ALL_SLOTS, ...UNUSED });
  if (members.level === LEVEL_0_3) settings.adoptIsolationDefault();
  // The keys of a blocked client may span slots, so its node must submit the request again to have it checked.
  waiting.dropWhere(() => true, listener);
  return 0;
}

function changeMap(parts: ShardParts, write: MapWrite, place: ShardWritePlace): StepOutcome {
  const { shards, members } = parts;
  const record = shards.record!;
  if (write.kind === "first" && write.first.clusterId !== record.clusterId) {
    const first = reportAtLevel({ ...write.first, owned: record.owned }, members.level);
    const before = first.status === undefined ? withoutMoves(record, place.index) : RESTORED;
    shards.update({ ...before, clusterId: first.clusterId });
    if (hasShardRepair(members.level)) forgetConfirmedRules(shards, parts.settings);
    adoptMap(parts, restoredMap(record.map, first), place);
    return 0;
  }
  if (write.kind === "group" && cannotCopyIndexes(parts, write.group)) return OUTDATED;
  const map = changedMap(record.map, write, members.level);
  if (typeof map === "string") return map;
  if (map !== record.map) adoptMap(parts, map, place);
  return 0;
}

/**
 * Whether a Raft group that joins as a shard runs a feature level too low for the search indexes. Groups that have
 * already joined are exempt.
 */
function cannotCopyIndexes({ shards, searchIndexes }: ShardParts, group: GroupReport): boolean {
  const hasJoined = shardOf(shards.record!.map, group.id)?.clusterId === group.clusterId;
  return !hasJoined && (group.status?.level ?? LEVEL_0_2) < searchIndexes.neededLevel();
}

function changedMap(map: SlotMap, write: MapWrite, level: number): SlotMap | string {
  switch (write.kind) {
    case "first":
      return withGroup(map, reportAtLevel(write.first, level), false);
    case "group":
      return withGroup(map, reportAtLevel(write.group, level), write.isInvited);
    case "change":
      return withChange(map, write.change);
    case "declare":
      return withDeclaration(map, write.count);
    case "upgrade":
      if (Math.min(level, sharedLevel(map)) < LEVEL_0_4 || map.sharedSettings !== undefined)
        return map;
      return withSharedSettings(map, write.keepsServe ? [ISOLATION_SETTING] : []);
    case "skipEmpty":
      return withoutEmptyParticipants(map);
    case "ended":
      return withEndedMove(map, write.moveId, write.failure);
    default:
      return "ERR unknown write of the shards";
  }
}

function adoptMap(parts: ShardParts, map: SlotMap, place: ShardWritePlace): void {
  const { shards, members } = parts;
  const record = shards.record!;
  const entry = shardOf(map, record.id);
  if (entry?.repair !== undefined && hasShardRepair(members.level)) {
    shards.update({ map, ...fenced(record, entry.repair.id, place.index) });
    // The first shard adds its own claims to the map here. Other shards send theirs with their next request to it.
    const claimed = shards.isSecondary
      ? map
      : withClaims(map, record.id, claimsOf(shards.record!)!);
    if (claimed !== map) adoptMap(parts, claimed, place);
  } else if (entry !== undefined && record.repair !== undefined) {
    const { repair: _repair, ...rest } = record;
    skipLostTokens(parts);
    const idle = { outgoing: null, incoming: null, cleanupIndex: place.index };
    shards.restore({ ...rest, ...nextEpoch(parts), ...idle, map, owned: entry.slots });
    const isLost = (key: string): boolean =>
      shards.stateOf(slotOf(Buffer.from(key, "latin1"))) !== SlotState.Owned;
    parts.waiting.dropWhere(({ keys }) => keys.some(isLost), place.listener);
  } else {
    // A move ends only when its target owns the slots or never will, so an import of an ended move can be deleted.
    const isAbandoned = record.incoming !== null && hasEnded(map, record.incoming.moveId);
    shards.update({ map, ...(isAbandoned ? withoutImport(record, place.index) : {}) });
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

function copy(parts: ShardParts, write: CopyWrite, place: ShardWritePlace): StepOutcome {
  const { shards, users } = parts;
  const { index, listener } = place;
  const { id, clusterId, parts: shared } = write;
  const { record } = shards;
  const knownFirst = record?.map.shards[0].clusterId ?? null;
  const joins = record?.clusterId !== clusterId || knownFirst !== write.first;
  if (joins) {
    if (knownFirst !== write.knownFirst) return "RETRY the first shard has changed";
    const refusal = joinRefusal(parts, write);
    if (refusal !== null) return refusal;
    const map = shared.map!;
    if (record === null) shards.restore({ ...UNUSED, owned: [], id, clusterId, map });
    else if (!isInRepair(parts, map, id))
      shards.update({ ...withoutMoves(record, index), clusterId });
    else if (record.clusterId !== clusterId) shards.update({ ...RESTORED, clusterId });
    adoptMap(parts, map, place);
  } else if (shared.map !== undefined && shared.map.revision > record.map.revision) {
    adoptMap(parts, shared.map, place);
  }
  const { definitions, settings } = shared;
  if (
    settings !== undefined &&
    hasShardRepair(parts.members.level) &&
    (joins || settings.revision > (shards.record!.settingsRevision ?? -1))
  ) {
    const { sharedSettings = [] } = shards.record!.map;
    const isCopied = (name: string): boolean =>
      joins || isSharedSetting(name) || sharedSettings.includes(name);
    const { words } = settings;
    parts.settings.copyShared(words.filter((_word, at) => isCopied(words[at - (at % 2)])));
    shards.update({ settingsRevision: settings.revision });
  }
  if (
    definitions !== undefined &&
    (joins || definitions.revision > shards.record!.definitionsRevision)
  ) {
    parts.scripts.libraries.restoreRecord(definitions.libraries);
    parts.searchIndexes.restore(definitions.searchIndexes);
    shards.update({ definitionsRevision: definitions.revision });
  }
  if (shared.users !== undefined && (joins || shared.users.revision > users.revision)) {
    listener.usersChanged(copyUsers(users, shared.users), index);
  }
  return 0;
}

function isInRepair({ members }: ShardParts, map: SlotMap, id: number): boolean {
  return hasShardRepair(members.level) && shardOf(map, id)?.repair !== undefined;
}

function joinRefusal(state: ShardParts, { id, parts }: CopyWrite): string | null {
  const {
    shards: { record },
    keyspace,
    users,
  } = state;
  const { map } = parts;
  if (map === undefined || parts.users === undefined || parts.definitions === undefined) {
    return "RETRY the first shard has changed";
  }
  if (record === null && (keyspace.size > 0 || users.revision > 0)) return NOT_EMPTY;
  const slots = shardOf(map, id)?.slots;
  const isSame = record === null || (record.id === id && record.map.lineage === map.lineage);
  const hasItsSlots =
    slots !== undefined && formatSlots(slots) === formatSlots(record?.owned ?? []);
  return isSame && (hasItsSlots || isInRepair(state, map, id))
    ? null
    : "ERR this group's data does not match the first shard's slot map";
}

/** The copy is exact, so user IDs and revisions mean the same on all shards. */
function copyUsers(users: UserTable, record: UserTableRecord): UsersChange {
  const before = users.all();
  users.restore(record);
  return usersDifference(before, users, "replace");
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
