/**
 * The role of a node in the first shard (shard 0). It admits other Raft groups as shards, serves them the shared state
 * (slot map, users, function libraries, index definitions, settings), and propagates changes of that state.
 */
import type { UsersOutcome } from "../../security/access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import { isIncomplete, type CallOutcome, type SharedCommand } from "./shards-view.ts";
import type { ShardActor } from "../../engine/shards/shard-state.ts";
import type { AgreedChange } from "../replica/metadata/replicated-settings.ts";
import { LEVEL_0_4, LEVEL_0_5, RELEASED_LEVEL } from "../../engine/feature-level.ts";
import { inheritsSharedState } from "../../engine/replay/level-rules.ts";
import { encodeRequest } from "../../engine/resp/multibulk.ts";
import {
  haveSameMembers,
  isDeclarationDue,
  withGroup,
  type GroupReport,
} from "../../engine/shards/map-changes.ts";
import { sharedLevel } from "../../engine/commands/shared-level.ts";
import { FIRST_SHARD, joinedShards, shardOf, type SlotMap } from "../../engine/shards/slot-map.ts";
import { commonSlots } from "../../engine/shards/slots.ts";
import { coversRule } from "../../engine/state-machine/shards/shards-in-apply.ts";
import { errorOf, type InternalOutcome } from "../replica/context/internal-client.ts";
import { SETTLE_CALL, spreadChange } from "./change-spreading.ts";
import { ShardComponent, refused, unsent, type ShardNode } from "./shard-node.ts";
import type { MajorityContact } from "./majority-contact.ts";
import type { LinkedNode, ShardRequest } from "./shard-links.ts";
import { outdatedShard } from "./failure-reasons.ts";
import {
  EXCLUDED,
  isSyncRequest,
  MALFORMED,
  type SharedChange,
  type SharedOutcome,
  type SyncReply,
  type SyncRequest,
} from "./shard-requests.ts";
import { partsFor } from "./shared-parts.ts";
import { wait, type Task } from "./task.ts";
import { silentShards } from "../../engine/shards/repair.ts";

/** With fewer shards, the first one is a majority by itself, so waiting would not stop its former group. */
const SHARDS_TO_OUTVOTE_FIRST = 3;
const NEEDS_TLS = "ERR shards use mutual TLS; set peer-tls-cert-file on this node";
const FORMER_GROUP =
  "CLUSTERDOWN this group joins after acl-max-staleness-ms, when the group that it replaces has stopped serving";

const INHERITING =
  "CLUSTERDOWN the first shard was restored, and another shard may have newer definitions; see `ferrite shard repair`";

export class FirstShard extends ShardComponent {
  readonly #majority: MajorityContact;
  /** By the ID of a shard that has joined a repair, when this node lets that repair continue. */
  readonly #waits = new Map<number, { readonly repairId: string; endMs: number }>();

  constructor(node: ShardNode, majority: MajorityContact) {
    super(node);
    this.#majority = majority;
  }

  /** Turns sharding on, claims a restored map, and keeps this shard's members and the `shards` setting in the map. Returns an error. */
  *maintain(): Task<string | null> {
    const node = this.node;
    const { shards } = node.options;
    const map = node.linkedRecord?.map;
    const first = node.report();
    if (node.record === null && shards === 1) return null;
    const refusal = node.sentinelRefusal();
    if (refusal !== null) return refusal;
    if (node.awaitsRaise) return "RETRY the feature level has not risen yet";
    if (map === undefined || !haveSameMembers(map.shards[0], first)) {
      return errorOf(yield* node.propose({ kind: "first", first }));
    }
    // A map that release 0.3.0 or an earlier one has stored is converted once every shard has reported its new level.
    if (map.sharedSettings === undefined && sharedLevel(map) >= LEVEL_0_4) {
      const keepsServe = node.options.choosesServe === true;
      return errorOf(yield* node.propose({ kind: "upgrade", keepsServe }));
    }
    if (!isDeclarationDue(map, shards)) return null;
    return errorOf(yield* node.propose({ kind: "declare", count: shards }));
  }

  /** Asks the other shards to fetch the shared state now. A shard that misses this fetches it within a second anyway. */
  announce(): void {
    const map = this.node.linkedRecord?.map;
    for (const { id } of map === undefined ? [] : joinedShards(map).slice(1)) {
      this.node.calls.call(id, SETTLE_CALL, () => undefined);
    }
  }

  *sync(request: ShardRequest, from: LinkedNode): Task<CallOutcome> {
    const node = this.node;
    const { body } = request;
    if (!isSyncRequest(body)) return refused(MALFORMED);
    const unconfirmed = yield* wait<string | null>((done) => node.replica.confirmRead(done));
    if (unconfirmed !== null) return refused(unconfirmed);
    if (node.shardId !== FIRST_SHARD) return unsent("this is not the first shard");
    const refusal =
      (yield* this.#admit(request, body, from)) ??
      (yield* this.#inherit(body)) ??
      (yield* this.#confirmRule(body));
    if (refusal !== null) return refused(refusal);
    const first = node.options.clusterId;
    const { id } = body.group;
    if (body.known?.first !== first && this.#delaysJoin(id)) return refused(FORMER_GROUP);
    const { isMinority } = this.#majority;
    const reply: SyncReply = { first, parts: partsFor(node, id, body), isMinority };
    const { level } = node.replica.machine.members;
    return { ok: true, body: level < LEVEL_0_5 ? reply : { ...reply, level } };
  }

  /** A group receives the password hashes and may receive keys, so it is admitted by the same rules as a new member. */
  *#admit(request: ShardRequest, body: SyncRequest, from: LinkedNode): Task<string | null> {
    const node = this.node;
    const { group } = body;
    if (node.awaitsRaise) return "CLUSTERDOWN the first shard is not ready";
    if ((group.status?.level ?? 0) < RELEASED_LEVEL) return outdatedShard(group.id);
    const map = node.linkedRecord?.map;
    const invitation = `run FERRITE.SHARD ADD ${group.id} ${from.name} there`;
    if (map === undefined) return `ERR the cluster in first-shard is not sharded; ${invitation}`;
    const isItsOwn = group.id === request.shardId && group.clusterId === request.clusterId;
    if (!isItsOwn || !group.members.some(({ name }) => name === from.name)) {
      return "ERR the node is not yet a member of its own group";
    }
    const isInvited = shardOf(map, group.id)?.invited.includes(from.name) === true;
    const isKnown = this.node.calls.isKnown(request, from);
    const isAdmitted = isKnown || isInvited || from.hasJoinToken || node.ports.joinsAnybody();
    const exclusion = isInvited || body.known === null ? null : exclusionOf(map, group, isAdmitted);
    if (exclusion !== null) return EXCLUDED + exclusion;
    const rival = isKnown || isInvited ? undefined : this.#rivalOf(map, group);
    if (rival !== undefined) {
      return (
        `ERR shard ${rival} serves slots of this group and may have taken writes for them; to discard ` +
        `those writes and give the slots back, ${invitation}`
      );
    }
    if (!isAdmitted && !map.removed.includes(group.clusterId)) {
      return `ERR the first shard has not invited this node; ${invitation}`;
    }
    const report = this.#withoutEarlyClaims(group);
    const changed = withGroup(map, report, isInvited);
    if (typeof changed === "string") return changed;
    if (changed === map) return null;
    const error = errorOf(yield* node.propose({ kind: "group", group: report, isInvited }));
    if (error === null && shardOf(map, group.id)?.clusterId !== group.clusterId) {
      node.ports.shardJoined(group.id, from.name);
    }
    return error;
  }

  /** A restored first shard commits a joining group's state before it replies, because the group then replaces its copy. */
  *#inherit({ offered }: SyncRequest): Task<string | null> {
    const { record, replica } = this.node;
    const isDue =
      record!.repair?.isRestored === true && inheritsSharedState(replica.machine.members.level);
    if (offered === undefined || !isDue) return null;
    return errorOf(yield* this.node.propose({ kind: "inherit", offered }));
  }

  /** The shard that serves slots of an intact group that the map does not list. A repair would give them back to that group. */
  #rivalOf(map: SlotMap, { id, lineage, owned, status }: GroupReport): number | undefined {
    const isIntact = status?.isRestored === false && lineage === map.lineage;
    // A restored first shard has served no slot until its repair has ended.
    if (!isIntact || this.node.record!.repair?.isRestored === true) return undefined;
    return map.shards.find((shard) => shard.id !== id && commonSlots(shard.slots, owned).length > 0)
      ?.id;
  }

  /** Records that the group follows the current rule, so that a change need not reach it while it is isolated. */
  *#confirmRule({
    group: { clusterId },
    known,
    settingsRevision: revision = -1,
  }: SyncRequest): Task<string | null> {
    const node = this.node;
    const rule = node.record!.strictRule;
    if (rule === undefined || known?.first !== node.options.clusterId) return null;
    const copied = { revision, mapRevision: known.map };
    const isDue =
      node.isolationRule !== "serve" &&
      coversRule(copied, rule) &&
      !rule.confirmed.includes(clusterId);
    return isDue
      ? errorOf(yield* node.propose({ kind: "confirmRule", clusterId, ...copied }))
      : null;
  }

  *change(change: SharedChange): Task<SharedOutcome> {
    const node = this.node;
    if (change.kind === "command") return yield* this.#runCommand(change.command, change.actor);
    if (change.kind === "settings")
      return yield* this.#changeSettings(change.changes, change.actor);
    if (change.kind === "users" || change.kind === "configure") {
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
    if (node.ports.links === null) return { ok: false, errorText: NEEDS_TLS };
    const refusal = change.change.kind === "repair" ? this.#repairRefusal() : null;
    if (refusal !== null) return { ok: false, errorText: refusal };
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
    this.node.replica.access.proposeHere(proposal, actor, (outcome) => {
      if (!outcome.ok) return done(outcome);
      // Propagate even if nothing has changed, because an earlier attempt may have made the change and lost its reply.
      return spreadChange(this.node, (errorText) => {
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
    if (this.node.record?.repair?.isRestored === true) return { ok: false, errorText: INHERITING };
    const { shards } = this.node.replica;
    const record = encodeRequest([...command.name.split("|"), ...command.arguments]);
    const outcome = yield* wait<InternalOutcome>((done) => shards.propose(record, actor, done));
    if (!outcome.ok) return outcome;
    const errorText = yield* this.#settleEverywhere(outcome.index);
    return errorText === null ? outcome : { ok: false, errorText };
  }

  *#changeSettings(changes: readonly AgreedChange[], { userId }: ShardActor): Task<SharedOutcome> {
    const { settings, core } = this.node.replica;
    const errorText =
      (yield* wait<string | null>((done) => settings.propose(changes, userId, done))) ??
      (yield* this.#settleEverywhere(core.commitIndex()));
    return errorText === null ? { ok: true, count: 0, text: null } : { ok: false, errorText };
  }

  /** Waits until this group's members have applied `index`, and then for the other shards. */
  *#settleEverywhere(index: number): Task<string | null> {
    const { access } = this.node.replica;
    return (
      (yield* wait<string | null>((done) => access.settle(index, done))) ??
      (yield* wait<string | null>((done) => spreadChange(this.node, done)))
    );
  }

  // A repair is delayed until the group that a restored or recovered one replaces has stopped serving. The former group may be
  // only isolated, and it serves for the staleness limit after a majority of the shards has last confirmed it.

  /** Whether a group that replaces another one must still wait for its first copy of the shared state. */
  #delaysJoin(shardId: number): boolean {
    const node = this.node;
    if (node.record!.repair?.isRestored === true) return false;
    return this.#isWaiting(shardId, (begin) => spreadChange(this.node, begin, shardId));
  }

  /** A report with claims proves that its shard no longer confirms the former first shard. The claims count only later. */
  #withoutEarlyClaims(group: GroupReport): GroupReport {
    const { status } = group;
    const { map, repair } = this.node.record!;
    const isEarly =
      status?.isRestored === false &&
      status.claims !== null &&
      repair?.isRestored === true &&
      map.shards.length >= SHARDS_TO_OUTVOTE_FIRST &&
      this.#isWaiting(group.id, (begin) => begin());
    return isEarly ? { ...group, status: { ...status, claims: null } } : group;
  }

  /** Prevents an operator from giving up a shard that is only being delayed. */
  #repairRefusal(): string | null {
    const node = this.node;
    const map = node.linkedRecord?.map;
    const nowMs = node.ports.monotonicMs();
    const delayed = (map === undefined ? [] : silentShards(map)).find(
      ({ id, repair }) =>
        repair!.hasRejoined &&
        (this.node.isInContact(id) || nowMs < (this.#waits.get(id)?.endMs ?? -Infinity)),
    );
    return delayed === undefined
      ? null
      : `ERR shard ${delayed.id} has joined and is about to report its slots; nothing was changed`;
  }

  /** The first call for a repair runs `prepare`, and the wait begins when that calls back. */
  #isWaiting(shardId: number, prepare: (begin: () => void) => void): boolean {
    const node = this.node;
    const repair = shardOf(node.record!.map, shardId)?.repair;
    const isAwaited = repair?.hasRejoined === true && repair.claims === null;
    if (!isAwaited || node.isolationRule !== "majority") return false;
    if (this.#waits.get(shardId)?.repairId !== repair.id) {
      const wait = { repairId: repair.id, endMs: Infinity };
      this.#waits.set(shardId, wait);
      prepare(() => (wait.endMs = node.ports.monotonicMs() + node.replica.access.staleAfterMs));
    }
    return node.ports.monotonicMs() < this.#waits.get(shardId)!.endMs;
  }
}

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
