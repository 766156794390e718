/**
 * The role of a node in the first shard (shard 0). It admits other Raft groups as shards, serves them the shared state
 * (slot map, users, function libraries, index definitions, settings), and propagates changes of that state.
 */
import type { UsersOutcome, UsersProposal } from "../../engine/commands/views/access-state.ts";
import {
  incompleteText,
  isIncomplete,
  type CallOutcome,
  type ShardActor,
  type SharedCommand,
} from "../../engine/commands/views/shards-view.ts";
import type { AgreedChange } from "../../engine/commands/views/cluster-settings-view.ts";
import { SHARDS_LEVEL } from "../../engine/feature-level.ts";
import { encodeRequest } from "../../engine/resp/multibulk.ts";
import {
  haveSameMembers,
  isDeclarationDue,
  withGroup,
  type GroupReport,
} from "../../engine/shards/map-changes.ts";
import { waitsOnlyForEmptyShards } from "../../engine/shards/repair.ts";
import { copyHolders } from "../../engine/commands/cluster/shared-level.ts";
import {
  FIRST_SHARD,
  joinedShards,
  shardOf,
  type Shard,
  type SlotMap,
} from "../../engine/shards/slot-map.ts";
import { withRedisVersion } from "../../engine/state-machine/command-record.ts";
import { reportAtLevel, type SharedParts } from "../../engine/state-machine/shards/shard-writes.ts";
import type { InternalOutcome } from "../replica/internal-client.ts";
import { STOPPED_BEFORE_SETTLED } from "../replica/users/users-access.ts";
import { refused, unsent, type LinkedCalls } from "./linked-calls.ts";
import type { LinkedNode, ShardRequest } from "./shard-links.ts";
import { errorOf, type ShardNode } from "./shard-node.ts";
import {
  EXCLUDED,
  isSyncRequest,
  MALFORMED,
  Request,
  type SharedChange,
  type SharedOutcome,
  type SyncReply,
  type SyncRequest,
} from "./shard-requests.ts";
import { wait, type Task } from "./task.ts";

/** The timeout of one request that asks another shard to fetch a change. The next member is then asked. */
const SETTLE_TIMEOUT_MS = 3000;
const SETTLE_RETRY_MS = 50;
/** How long a change waits for a shard that may serve without it. It covers an election, or one member that does not reply. */
export const INCOMPLETE_AFTER_MS = 5000;
/** The same wait for a shard that is already known to be out of contact, in case it has just returned. */
export const OUT_OF_CONTACT_WAIT_MS = 1000;
/**
 * After a restore from backups, how long the repair of the slot map waits for shards that had no slots. A running one
 * calls in every second.
 */
export const EMPTY_SHARDS_WAIT_MS = 10_000;

export class FirstShard {
  readonly #node: ShardNode;
  readonly #calls: LinkedCalls;
  readonly #isInContact: (shardId: number) => boolean;
  #skipEmptyAtMs = Infinity;

  constructor(node: ShardNode, calls: LinkedCalls, isInContact: (shardId: number) => boolean) {
    this.#isInContact = isInContact;
    this.#node = node;
    this.#calls = calls;
  }

  /** Turns sharding on, claims a restored map, and keeps this shard's members and the `shards` setting in the map. Returns an error. */
  *maintain(): Task<string | null> {
    const node = this.#node;
    const { shards } = node.options;
    const map = node.linkedRecord?.map;
    const first = node.report();
    if (
      node.record === null &&
      (shards === 1 || node.replica.members.featureLevel() < SHARDS_LEVEL)
    ) {
      return null;
    }
    const refusal = node.sentinelRefusal();
    if (refusal !== null) return refusal;
    if (node.isAwaitingRepairLevel) return "RETRY the feature level has not risen yet";
    if (map === undefined || !haveSameMembers(map.shards[0], first)) {
      return errorOf(yield* node.propose({ kind: "first", first }));
    }
    const nowMs = node.ports.monotonicMs();
    this.#skipEmptyAtMs = waitsOnlyForEmptyShards(map)
      ? Math.min(this.#skipEmptyAtMs, nowMs + EMPTY_SHARDS_WAIT_MS)
      : Infinity;
    if (nowMs >= this.#skipEmptyAtMs) return errorOf(yield* node.propose({ kind: "skipEmpty" }));
    if (!isDeclarationDue(map, shards)) return null;
    return errorOf(yield* node.propose({ kind: "declare", count: shards }));
  }

  /** Asks the other shards to fetch the shared state now. A shard that misses this fetches it within a second anyway. */
  announce(): void {
    const map = this.#node.linkedRecord?.map;
    for (const { id } of map === undefined ? [] : joinedShards(map).slice(1)) {
      this.#calls.call(
        id,
        { kind: Request.Settle, body: null, timeoutMs: SETTLE_TIMEOUT_MS },
        () => undefined,
      );
    }
  }

  *sync(request: ShardRequest, from: LinkedNode): Task<CallOutcome> {
    const node = this.#node;
    const { body } = request;
    if (!isSyncRequest(body)) return refused(MALFORMED);
    const unconfirmed = yield* wait<string | null>((done) => node.replica.confirmRead(done));
    if (unconfirmed !== null) return refused(unconfirmed);
    if (node.shardId !== FIRST_SHARD) return unsent("this is not the first shard");
    const refusal = (yield* this.#admit(request, body, from)) ?? (yield* this.#confirmRule(body));
    if (refusal !== null) return refused(refusal);
    const reply: SyncReply = { first: node.options.clusterId, parts: this.#partsFor(body) };
    return { ok: true, body: reply };
  }

  /** A group receives the password hashes and may receive keys, so it is admitted by the same rules as a new member. */
  *#admit(request: ShardRequest, body: SyncRequest, from: LinkedNode): Task<string | null> {
    const node = this.#node;
    const group = reportAtLevel(body.group, node.replica.members.featureLevel());
    const map = node.linkedRecord?.map;
    const invitation = `run FERRITE.SHARD ADD ${group.id} ${from.name} there`;
    if (map === undefined) return `ERR the cluster in first-shard is not sharded; ${invitation}`;
    const isItsOwn = group.id === request.shardId && group.clusterId === request.clusterId;
    if (!isItsOwn || !group.members.some(({ name }) => name === from.name)) {
      return "ERR the node is not yet a member of its own group";
    }
    const isInvited = shardOf(map, group.id)?.invited.includes(from.name) === true;
    const isKnown = this.#calls.isKnown(request, from);
    const isAdmitted = isKnown || isInvited || from.hasJoinToken || node.ports.joinsAnybody();
    const exclusion = isInvited || body.known === null ? null : exclusionOf(map, group, isAdmitted);
    if (exclusion !== null) return EXCLUDED + exclusion;
    if (!isAdmitted && !map.removed.includes(group.clusterId)) {
      return `ERR the first shard has not invited this node; ${invitation}`;
    }
    const changed = withGroup(map, group, isInvited);
    if (typeof changed === "string") return changed;
    if (changed === map) return null;
    const error = errorOf(yield* node.propose({ kind: "group", group, isInvited }));
    if (error === null && shardOf(map, group.id)?.clusterId !== group.clusterId) {
      node.ports.shardJoined(group.id, from.name);
    }
    return error;
  }

  /** Records that the group follows `acl-isolated-shards refuse`, so that a change need not reach it while it is isolated. */
  *#confirmRule({
    group: { clusterId },
    known,
    settingsRevision: revision = -1,
  }: SyncRequest): Task<string | null> {
    const node = this.#node;
    const rule = node.record!.strictRule;
    const isDue =
      rule !== undefined &&
      !node.replica.machine.settings.servesIsolated &&
      known?.first === node.options.clusterId &&
      revision >= rule.revision &&
      !rule.confirmed.includes(clusterId);
    return isDue
      ? errorOf(yield* node.propose({ kind: "confirmRule", clusterId, revision }))
      : null;
  }

  #partsFor({ group, known: claimed, settingsRevision }: SyncRequest): SharedParts {
    const { users, scripts, searchIndexes, settings } = this.#node.replica.machine;
    const { map, definitionsRevision: revision, clusterId } = this.#node.record!;
    const known = claimed?.first === clusterId ? claimed : { map: -1, users: -1, definitions: -1 };
    const lacksSettings =
      settingsRevision !== undefined &&
      // The map records a shard's feature level only once that shard and this one are at level 11. `#stopsWhenIsolated`
      // relies on that.
      shardOf(map, group.id)?.level !== undefined &&
      (known !== claimed || settings.revision > settingsRevision);
    return {
      ...(lacksSettings
        ? { settings: { revision: settings.revision, words: settings.sharedWords() } }
        : {}),
      ...(map.revision > known.map ? { map } : {}),
      ...(users.revision > known.users ? { users: users.record() } : {}),
      ...(revision > known.definitions
        ? {
            definitions: {
              revision,
              libraries: scripts.libraries.record(),
              searchIndexes: searchIndexes.record(),
            },
          }
        : {}),
    };
  }

  *change(change: SharedChange): Task<SharedOutcome> {
    const node = this.#node;
    if (change.kind === "command") return yield* this.#runCommand(change.command, change.actor);
    if (change.kind === "settings")
      return yield* this.#changeSettings(change.changes, change.actor);
    if (change.kind === "users") {
      const outcome = yield* wait<UsersOutcome>((done) =>
        this.changeUsers(change.proposal, change.actor, done),
      );
      if (outcome.ok) return { ok: true, count: outcome.count, text: null };
      const { errorText, committed } = outcome;
      return { ok: false, errorText, ...(committed && { count: committed.count }) };
    }
    if (change.kind === "ended") {
      return yield* node.propose({ kind: "ended", moveId: change.moveId, failure: change.failure });
    }
    if (node.ports.links === null) {
      return {
        ok: false,
        errorText: "ERR shards use mutual TLS; set peer-tls-cert-file on this node",
      };
    }
    return yield* node.propose(
      { kind: "change", first: node.report(), change: change.change },
      change.actor,
    );
  }

  changeUsers(
    proposal: UsersProposal,
    actor: ShardActor,
    done: (outcome: UsersOutcome) => void,
  ): void {
    this.#node.replica.access.proposeHere(proposal, actor, (outcome) => {
      if (!outcome.ok) return done(outcome);
      // Propagate even if nothing has changed, because an earlier attempt may have made the change and lost its reply.
      return this.#spread((errorText) => {
        if (errorText === null) return done(outcome);
        return done({
          ok: false,
          errorText,
          ...(isIncomplete(errorText) && { committed: outcome }),
        });
      });
    });
  }

  *#runCommand(command: SharedCommand, actor: ShardActor): Task<SharedOutcome> {
    const { shards } = this.#node.replica;
    const request = encodeRequest([...command.name.split("|"), ...command.arguments]);
    const record = withRedisVersion(command.redisVersion, request);
    const outcome = yield* wait<InternalOutcome>((done) => shards.propose(record, actor, done));
    if (!outcome.ok) return outcome;
    const errorText = yield* this.#settleEverywhere(outcome.index);
    return errorText === null ? outcome : { ok: false, errorText };
  }

  *#changeSettings(changes: readonly AgreedChange[], { userId }: ShardActor): Task<SharedOutcome> {
    const { settings, core } = this.#node.replica;
    const errorText =
      (yield* wait<string | null>((done) => settings.propose(changes, userId, done))) ??
      (yield* this.#settleEverywhere(core.commitIndex()));
    return errorText === null ? { ok: true, count: 0, text: null } : { ok: false, errorText };
  }

  /** Waits until this group's members have applied `index`, and then for the other shards. */
  *#settleEverywhere(index: number): Task<string | null> {
    const { access } = this.#node.replica;
    return (
      (yield* wait<string | null>((done) => access.settle(index, done))) ??
      (yield* wait<string | null>((done) => this.#spread(done)))
    );
  }

  /** Calls `done(null)` when each other shard has the current shared state, or can no longer serve without it. */
  #spread(done: (errorText: string | null) => void): void {
    const node = this.#node;
    const map = node.linkedRecord?.map;
    const others = map === undefined ? [] : copyHolders(map);
    let left = others.length;
    if (left === 0) return done(null);
    const lacking: number[] = [];
    for (const shard of others) {
      const stops = this.#stopsWhenIsolated(shard);
      const incompleteAfterMs = this.#isInContact(shard.id)
        ? INCOMPLETE_AFTER_MS
        : OUT_OF_CONTACT_WAIT_MS;
      this.#settle(
        shard.id,
        stops ? node.replica.access.staleAfterMs : incompleteAfterMs,
        (result) => {
          if (result === "stopped" || (result === "late" && !stops)) lacking.push(shard.id);
          if (--left > 0) return;
          if (lacking.length === 0) done(null);
          else
            done(
              node.isStopped
                ? STOPPED_BEFORE_SETTLED
                : incompleteText(lacking.toSorted((one, other) => one - other)),
            );
        },
      );
    }
    return undefined;
  }

  /** Whether the shard is known to refuse clients once it has not reached this one for the staleness limit. */
  #stopsWhenIsolated({ clusterId, level }: Shard): boolean {
    const { record, replica } = this.#node;
    if (clusterId === null || replica.machine.settings.servesIsolated) return false;
    // A shard without a level has never received the setting.
    return level === undefined || (record!.strictRule?.confirmed.includes(clusterId) ?? true);
  }

  /** Asks the shard to fetch the shared state until it has, `waitMs` have passed, or this node stops. */
  #settle(shardId: number, waitMs: number, done: (result: Settling) => void): void {
    const node = this.#node;
    const deadlineMs = node.ports.monotonicMs() + waitMs;
    let isOver = false;
    const finish = (result: Settling): void => {
      if (isOver) return;
      isOver = true;
      cancel();
      done(result);
    };
    // A timer can fire early, and one call can outlast the deadline because it tries several members.
    const expire = (): void => {
      const leftMs = deadlineMs - node.ports.monotonicMs();
      if (leftMs > 0) cancel = node.ports.after(Math.ceil(leftMs), expire);
      else finish("late");
    };
    let cancel = node.ports.after(waitMs, expire);
    const ask = (): void => {
      if (isOver || node.isStopped) return finish("stopped");
      const call = { kind: Request.Settle, body: null, timeoutMs: SETTLE_TIMEOUT_MS };
      return this.#calls.call(shardId, call, ({ ok }) =>
        ok ? finish("confirmed") : void node.ports.after(SETTLE_RETRY_MS, ask),
      );
    };
    node.ports.defer(ask);
  }
}

type Settling = "confirmed" | "late" | "stopped";

/** Why a group that has been a shard is no longer one. Null if it still is, or if this map may be too old to know it. */
function exclusionOf(map: SlotMap, group: GroupReport, isAdmitted: boolean): string | null {
  const { id, clusterId, lineage, status } = group;
  if (lineage !== map.lineage) return null;
  if (map.removed.includes(clusterId)) {
    return "this shard was removed; delete its data directories to add it again";
  }
  const shard = shardOf(map, id);
  if (shard === undefined) {
    const wasGivenUp = !isAdmitted && map.nextMoveId > (status?.known?.nextMoveId ?? Infinity);
    return wasGivenUp ? `shard ${id} was given up, and other shards have its slots` : null;
  }
  const isReplaced = shard.clusterId !== null && shard.clusterId !== clusterId;
  return isReplaced ? `another group is shard ${id} and has replaced this one` : null;
}
