/** Applies internal writes (internal-writes.ts) and Raft configurations: authorizes each and dispatches it to its part of the state. */
import { decodeConfiguration, type Entry } from "@ferrite/raft";
import { isSharedSetting } from "../commands/agreed-settings.ts";
import { FEATURE_LEVEL_MIN, LEVEL_0_3 } from "../feature-level.ts";
import type { Reply } from "../resp/reply.ts";
import { BatchKind, NODE_ACTOR_ID, uuidText, uuidBytes } from "./batch.ts";
import { unreadableEntry, checkLevel, ReplicaError } from "./errors.ts";
import { ChangeFeed, type FeedRecord } from "./feed/change-feed.ts";
import {
  FEED_GETACK,
  InternalWrite,
  readInternalWrite,
  applyUsersWrite,
  usersWriteKind,
  type UsersWriteKind,
} from "./internal-writes.ts";
import { commandOf, readLeaderWrite, readMemberWrite } from "../membership/member-writes.ts";
import { applyWaitingWrite } from "./waiting-service.ts";
import { NODE_ONLY } from "./write-check.ts";
import { withSharedSettings } from "../shards/map-changes.ts";
import { ALL_SLOTS, formatSlots } from "../shards/slots.ts";
import { watchingRule, applyShardWrite } from "./shards/shards-in-apply.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import { asksForOffsets, changesMembers, defaultsToLeaseReads } from "../replay/level-rules.ts";
import type { Departures } from "../membership/members-table.ts";

/** An error reply, a count, or null for OK. */
type Outcome = string | number | null;

const UNKNOWN = "ERR unknown internal write in the log";
const FIRST_SHARD_ONLY = "ERR only the first shard changes users";

/** Applies the current record of a batch of commands. */
export function applyInternalWrite(machine: ReplicatedState, index: number, reply: Reply): void {
  const words = readInternalWrite(machine.reader, machine.context.argv);
  if (words === null) return reply.error("ERR Protocol error: the record is not a write");
  const outcome = run(machine, words, index);
  if (typeof outcome === "string") return reply.error(outcome);
  if (outcome === null) reply.ok();
  else reply.integer(outcome);
  if (words[0] === InternalWrite.Members) machine.listener.membersChanged(index);
}

function run(machine: ReplicatedState, words: readonly string[], index: number): Outcome {
  const kind = usersWriteKind(words);
  if (kind !== undefined)
    return usersRefusal(machine, kind) ?? changeUsers(machine, kind, words, index);
  switch (words[0]) {
    case InternalWrite.Skipped:
      return "ERR an operator skipped this command, or it needs a lost cold value; it was not applied";
    case InternalWrite.Members:
      return changeMembers(machine, words[1] ?? "");
    case InternalWrite.ChangeSettings:
    case InternalWrite.FirstSettings:
      return settingsRefusal(machine, words[0]) ?? changeSettings(machine, words);
    case InternalWrite.Configure:
      return configure(machine, words.slice(1), index);
    case InternalWrite.Shard:
    case InternalWrite.CopyShared:
      return changeShards(machine, words[1] ?? "", index);
    default:
      return machine.reader.recordUserId === NODE_ACTOR_ID
        ? runForNode(machine, words, index)
        : UNKNOWN;
  }
}

/** Applies a write that no user may request. */
function runForNode(machine: ReplicatedState, words: readonly string[], index: number): Outcome {
  const { originKey } = machine.reader;
  switch (words[0]) {
    case InternalWrite.CheckState:
    case InternalWrite.ReportState:
      machine.listener.stateWrite?.(words, uuidText(originKey), index);
      return null;
    case InternalWrite.Subscribers:
      return machine.scripts.subscribers.apply(words.slice(1), machine.members.level);
    case InternalWrite.RenewFeed:
      return renewFeed(machine, words[1], words[2] === FEED_GETACK);
    case InternalWrite.Anchor:
      return machine.anchors.apply(originKey, words, machine.configuration);
    default:
      return applyWaitingWrite(machine.waiting, words, originKey) ?? UNKNOWN;
  }
}

function usersRefusal(machine: ReplicatedState, kind: UsersWriteKind): string | null {
  const { check, shards, reader, timeMs } = machine;
  return shards.isSecondary ? FIRST_SHARD_ONLY : check.actorRefusal(reader, timeMs, kind);
}

function changeUsers(
  machine: ReplicatedState,
  kind: UsersWriteKind,
  words: readonly string[],
  index: number,
): Outcome {
  const { users, timeMs } = machine;
  const outcome = applyUsersWrite(users, kind, words, timeMs);
  if (!outcome.ok) return outcome.errorText;
  if (outcome.change !== null) machine.listener.usersChanged(outcome.change, index);
  return outcome.count;
}

function changeShards(machine: ReplicatedState, word: string, index: number): Outcome {
  const { shards, changes } = machine;
  const ownedSlots = (): string => formatSlots(shards.record?.owned ?? ALL_SLOTS);
  const before = ownedSlots();
  const outcome = applyShardWrite(machine, word, index);
  // The keys of a slot come and go without commands, so replicas need a new copy.
  if (ownedSlots() !== before) changes.endFeed();
  changes.feed?.followLibraries();
  checkFeedSetting(machine);
  return outcome;
}

/** The settings that are fixed for one stream. The second is absent by default, as in the state of release 0.4.0. */
function feedSettings({
  settings,
}: ReplicatedState): Pick<FeedRecord, "hasJson" | "allowsOmissions"> {
  const { replicatesJson, allowsIncompleteReplicas } = settings.current;
  const hasJson = replicatesJson === "yes";
  return allowsIncompleteReplicas === "yes" ? { hasJson, allowsOmissions: true } : { hasJson };
}

function checkFeedSetting(machine: ReplicatedState): void {
  const { feed } = machine.changes;
  if (feed === null) return;
  const { hasJson, allowsOmissions = false } = feedSettings(machine);
  if (feed.hasJson !== hasJson || feed.allowsOmissions !== allowsOmissions)
    machine.changes.endFeed();
}

function renewFeed(machine: ReplicatedState, id: string, isForWait: boolean): Outcome {
  const { changes, keyspace, scripts, timeMs } = machine;
  const first = { id, offset: 0, renewedAtMs: timeMs, ...feedSettings(machine) };
  changes.feed ??= new ChangeFeed(first, keyspace, scripts.libraries);
  changes.feed.renew(timeMs, isForWait && asksForOffsets(machine.members.level));
  return null;
}

/**
 * Applies the writes of one CONFIG SET. The client's node has validated their values, so only the permission can fail, and it
 * is checked once before the first write.
 */
function configure(machine: ReplicatedState, writes: readonly string[], index: number): Outcome {
  if (machine.shards.isSecondary) return FIRST_SHARD_ONLY;
  let outcome: Outcome = settingsRefusal(machine, InternalWrite.Configure);
  for (const write of writes) {
    if (typeof outcome === "string") break;
    const words = JSON.parse(write) as readonly string[];
    const kind = usersWriteKind(words);
    outcome =
      kind === undefined
        ? changeSettings(machine, words)
        : changeUsers(machine, kind, words, index);
  }
  return outcome;
}

function settingsRefusal({ check, reader, timeMs }: ReplicatedState, name: string): string | null {
  return name === InternalWrite.FirstSettings && reader.recordUserId !== NODE_ACTOR_ID
    ? NODE_ONLY
    : check.commandRefusal(reader, timeMs, "config|set");
}

function changeSettings(machine: ReplicatedState, [name, ...words]: readonly string[]): Outcome {
  const { settings, keyspace, shards } = machine;
  const isFirst = name === InternalWrite.FirstSettings;
  const sharesAll = shards.record?.map.sharedSettings !== undefined;
  // Only the first shard decides the shared settings, and a new shard's configuration does not override them.
  const changes = shards.isSecondary
    ? words.filter((_word, at) => !(isFirst && sharesAll) && !isSharedSetting(words[at - (at % 2)]))
    : words;
  const change = (): string | null => {
    const error = isFirst ? settings.begin(changes, keyspace.size > 0) : settings.change(changes);
    if (error !== null || isFirst || !sharesAll || shards.isSecondary) return error;
    const names = changes.filter((_word, at) => at % 2 === 0);
    shards.update({ map: withSharedSettings(shards.record.map, names) });
    return null;
  };
  const error = watchingRule(shards, settings, change);
  checkFeedSetting(machine);
  return error;
}

/** Applies a membership write from any node. Returns an error reply, the ID of an accepted change, or 0. */
function changeMembers(machine: ReplicatedState, text: string): Outcome {
  const { members, check, reader, timeMs, configuration } = machine;
  const write = readMemberWrite(text);
  if (write === null) return "ERR this is no write of the membership";
  if (!changesMembers(members.level)) {
    return "REFUSED the members are still forming the cluster; try again in a moment";
  }
  if (write.write === "announce" || write.write === "join") {
    if (reader.recordUserId !== NODE_ACTOR_ID) return NODE_ONLY;
    const origin = uuidText(reader.originKey);
    if (write.write === "join") return members.join(origin, write, timeMs) ?? 0;
    return members.announce(origin, write) ?? 0;
  }
  const refusal = check.commandRefusal(reader, timeMs, commandOf(write));
  if (refusal !== null) return refusal;
  if (write.write === "priority") return members.prioritize(write.name, write.priority) ?? 0;
  const outcome =
    write.write === "cancel" ? members.cancel() : members.ask(write, configuration, timeMs);
  return outcome.ok ? outcome.changeId : outcome.errorText;
}

/** Applies a batch that only the leader itself may append: a feature level raise or a step of a membership change. */
export function applyLeaderWrites(machine: ReplicatedState, index: number): void {
  const { reader } = machine;
  let records = 0;
  for (; reader.next(); records++) {
    const words = readInternalWrite(reader, machine.context.argv);
    if (words === null) throw unreadableEntry(index, "a record of the leader");
    (reader.kind === BatchKind.Raise ? raiseLevel : leadMembers)(machine, words);
  }
  if (records !== reader.count) {
    throw unreadableEntry(index, `${records} of ${reader.count} records`);
  }
  machine.listener.membersChanged(index);
}

function leadMembers(machine: ReplicatedState, [name, text = ""]: readonly string[]): void {
  if (name !== InternalWrite.LeadMembers) throw unknownWrite(name);
  const write = readLeaderWrite(text);
  if (write === null) throw unknownWrite(text);
  depart(machine, machine.members.lead(write, machine.configuration, machine.timeMs));
}

/**
 * The first raise of the feature level goes straight to the level of the release that formed the cluster, so it
 * identifies a new cluster.
 * @throws ReplicaError UNKNOWN_ENTRY if this version does not support the level, as it could misinterpret later entries
 */
function raiseLevel(machine: ReplicatedState, words: readonly string[]): void {
  const { members, settings, shards } = machine;
  const [name, levelText = "", version = ""] = words;
  const level = Number(levelText);
  if (name !== InternalWrite.RaiseLevel || !Number.isSafeInteger(level) || level < 1) {
    throw unknownWrite(words.join(" "));
  }
  checkLevel({ level, version }, machine.supportedLevel, "UNKNOWN_ENTRY");
  const before = members.level;
  members.raise(level, version);
  // Another release may translate the same writes into other bytes.
  machine.changes.endFeed();
  machine.anchors.nameKey ??= words.at(3);
  if (before === FEATURE_LEVEL_MIN && level >= LEVEL_0_3) settings.adoptNewDefaults();
  if (!defaultsToLeaseReads(before) && defaultsToLeaseReads(level) && !shards.isSecondary)
    settings.replaceSessionDefault();
}

/** Applies a Raft configuration entry. */
export function applyConfiguration(machine: ReplicatedState, { index, data }: Entry): void {
  const before = machine.configuration;
  machine.configuration = decodeConfiguration(data);
  machine.anchors.keepMembers(machine.configuration);
  depart(machine, machine.members.configured(before, machine.configuration));
  machine.listener.membersChanged(index);
}

/** A removed member loses its write session and its audit log hash at the same log position on every node. */
function depart({ sessions, anchors }: ReplicatedState, { removed, forgotten }: Departures): void {
  for (const id of removed) {
    sessions.end(uuidBytes(id).toString("latin1"));
    anchors.forget(id);
  }
  for (const id of forgotten) sessions.forget(uuidBytes(id).toString("latin1"));
}

function unknownWrite(what: string): ReplicaError {
  return new ReplicaError(
    "UNKNOWN_ENTRY",
    `the leader wrote "${what.slice(0, 100)}", which this version does not know; run the version that wrote it`,
  );
}
