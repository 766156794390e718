/**
 * A restored first shard takes the users, definitions and settings of a shard that has newer ones. It may have acknowledged changes
 * of its own by then, so users and settings are merged by name, and a change since the restore wins.
 */
import { fastDigest, type UserTable, type UserTableRecord } from "@ferrite/acl";
import { isSharedSetting } from "../../commands/agreed-settings.ts";
import { withSharedSettings } from "../../shards/map-changes.ts";
import type { InheritedState, StateRevisions } from "../../shards/shard-state.ts";
import type { ReplicatedState } from "../replicated-state.ts";
import type { OfferedState } from "./shard-writes.ts";

type Machine = Pick<ReplicatedState, "users" | "settings" | "shards" | "scripts" | "searchIndexes">;
type Pairs = readonly (readonly [name: string, text: string])[];

/** The `acl-new-commands` policy is merged like a user. No user has this name, because it contains a space. */
const POLICY = "command policy";

/** On a further shard, the revisions of its copy. */
export function copiedRevisions({ users, shards }: Machine): StateRevisions {
  const { definitionsRevision: definitions, settingsRevision: settings = -1 } = shards.record!;
  return { users: users.revision, definitions, settings };
}

/** What a further shard sends to a new first shard. It leaves out the settings of which it has its own values. */
export function offeredState(machine: Machine): OfferedState {
  const { users, scripts, searchIndexes, settings, shards } = machine;
  const { sharedSettings = [], shards: all } = shards.record!.map;
  return {
    first: all[0].clusterId!,
    revisions: copiedRevisions(machine),
    users: users.record(),
    libraries: scripts.libraries.record(),
    searchIndexes: searchIndexes.record(),
    sharedSettings,
    settings: pairsOf(settings.sharedWords(true)).filter(
      ([name]) => isSharedSetting(name) || sharedSettings.includes(name),
    ),
  };
}

/** The state of a first shard that has just been restored. */
export function restoredState({ users, settings, shards }: Machine): InheritedState {
  const definitions = shards.record!.definitionsRevision;
  return {
    revisions: { users: users.revision, definitions, settings: settings.revision },
    users: digestsOf(users.record()),
    settings: pairsOf(settings.sharedWords(true)),
  };
}

/**
 * Takes each part that is at least as new as the one that this shard has inherited so far. An equal revision counts, because the
 * restored shard may have used it for a change of its own before it recorded the restore, such as the removal of an expired user.
 * Each part's revision then exceeds both, so that all shards copy the result.
 */
export function inherit(machine: Machine, offered: OfferedState): void {
  const { users, settings, shards } = machine;
  const record = shards.record!;
  // A copy of this shard's own state is never newer.
  if (record.repair?.isRestored !== true || offered.first === record.clusterId) return;
  const before = record.inherited ?? restoredState(machine);
  const revisions = { ...before.revisions };
  const inherited = { ...before, revisions };
  if (offered.revisions.users >= revisions.users && offered.revisions.users > 0) {
    users.restore(mergedUsers(new Map(before.users), users, offered.users));
    revisions.users = offered.revisions.users;
    inherited.users = digestsOf(offered.users);
  }
  // Definitions cannot change until the repair has ended, so they need no merge.
  if (offered.revisions.definitions > revisions.definitions) {
    machine.scripts.libraries.restoreRecord(offered.libraries);
    machine.searchIndexes.restore(offered.searchIndexes);
    revisions.definitions = offered.revisions.definitions;
    shards.update({ definitionsRevision: revisions.definitions });
  }
  if (offered.revisions.settings >= revisions.settings) {
    const former = new Map(before.settings);
    const own = new Map(pairsOf(settings.sharedWords(true)));
    settings.copyShared(
      offered.settings.filter(([name]) => own.get(name) === former.get(name)).flat(),
    );
    settings.revision = Math.max(settings.revision, offered.revisions.settings) + 1;
    revisions.settings = offered.revisions.settings;
    inherited.settings = [...new Map([...former, ...offered.settings])];
    if (record.map.sharedSettings !== undefined)
      shards.update({ map: withSharedSettings(record.map, offered.sharedSettings) });
  }
  shards.update({ inherited });
}

/** A user that either side has deleted stays deleted. */
function mergedUsers(
  former: ReadonlyMap<string, string>,
  table: UserTable,
  offered: UserTableRecord,
): UserTableRecord {
  const own = table.record();
  const ownDigests = new Map(digestsOf(own));
  const isChangedHere = (name: string): boolean => ownDigests.get(name) !== former.get(name);
  const offeredNames = new Set(offered.users.map(([, line]) => nameOf(line)));
  const isDeletedThere = (name: string): boolean => former.has(name) && !offeredNames.has(name);
  const kept = [
    ...own.users.filter(([, line]) => isChangedHere(nameOf(line)) && !isDeletedThere(nameOf(line))),
    ...offered.users.filter(([, line]) => !isChangedHere(nameOf(line))),
  ];
  // Connections hold their user's ID. If the two sides have given an ID to different users, neither keeps it, and their clients log in again.
  const ambiguous = new Set(
    offered.users.flatMap(([id, line]) =>
      (table.byId(id)?.name ?? nameOf(line)) === nameOf(line) ? [] : id,
    ),
  );
  let nextId = Math.max(own.nextId, offered.nextId);
  const users = kept.map(([id, line]) => [ambiguous.has(id) ? nextId++ : id, line] as const);
  const commands = isChangedHere(POLICY) ? own.commands : (offered.commands ?? own.commands);
  const revision = Math.max(own.revision, offered.revision) + 1;
  return { format: 1, revision, nextId, users, ...(commands && { commands }) };
}

function digestsOf({ users, commands }: UserTableRecord): Pairs {
  const texts: Pairs = [
    ...users.map(([, line]) => [nameOf(line), line] as const),
    ...(commands ? [[POLICY, [commands.policy, ...commands.known].join(" ")] as const] : []),
  ];
  return texts.map(([name, text]) => [name, fastDigest(Buffer.from(text)).toString("base64")]);
}

/** A line is `user NAME RULES`. */
function nameOf(line: string): string {
  return line.split(" ", 2)[1];
}

function pairsOf(words: readonly string[]): Pairs {
  return words.flatMap((name, at) => (at % 2 === 0 ? [[name, words[at + 1]] as const] : []));
}
