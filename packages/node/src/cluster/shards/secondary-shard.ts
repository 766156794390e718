/**
 * A node of any shard but the first (shard 0). It copies the first shard's shared state (slot map, users, function
 * libraries, index definitions, settings) into its own Raft group's log, and forwards changes of that state.
 */
import type { UsersOutcome } from "../../security/access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import { LEVEL_0_4 } from "../../engine/feature-level.ts";
import { isIncomplete, type CallOutcome } from "./shards-view.ts";
import type { ShardActor, ShardRecord } from "../../engine/shards/shard-state.ts";
import { FIRST_SHARD } from "../../engine/shards/slot-map.ts";
import { inheritsSharedState } from "../../engine/replay/level-rules.ts";
import { offeredState } from "../../engine/state-machine/shards/newer-state.ts";
import { NOT_EMPTY, usersDifference } from "../../engine/state-machine/shards/shards-in-apply.ts";
import type { Confirmation } from "../replica/users/freshness.ts";
import { FailureReasons, weightOf, outdatedShard } from "./failure-reasons.ts";
import { ShardComponent, refused, SYNC, type ShardNode } from "./shard-node.ts";
import type { MajorityContact } from "./majority-contact.ts";
import { errorOf } from "../replica/context/internal-client.ts";
import {
  EXCLUDED,
  Request,
  type SharedChange,
  type SharedOutcome,
  type SyncReply,
  type SyncRequest,
} from "./shard-requests.ts";
import { wait, type Task } from "./task.ts";

/** The timeout for one node of the first shard. It grows while none replies, because the shared state may be large. */
const SYNC_TIMEOUT_MS = 2000;
const SYNC_TIMEOUT_MS_MAX = 8000;
const SYNC_RETRY_MS = 100;
/** If the first shard has not confirmed the users within this time, the other shards are asked too. */
const ASK_OTHERS_AFTER_MS = 250;
/** With `acl-isolated-shards serve`, a starting node serves without the first shard once it has asked each of its nodes, or has kept asking for this long. */
export const FIRST_CONTACT_MS = 3000;
/**
 * The time for the first shard to commit a forwarded change. Spreading ("settling") it to all shards may take up to
 * twice `acl-max-staleness-ms` in addition.
 */
const COMMIT_TIMEOUT_MS = 12_000;
const REPORT_TIMEOUT_MS = 2000;
/** A failure is logged once it has lasted this long, and then at this interval or when a better reason is known. */
const QUIET_MS = 2000;
const WARNING_INTERVAL_MS = 60_000;
const CONSEQUENCES = {
  majority: "this node serves only while it reaches a majority of the shards",
  refuse: "this node refuses clients until it has joined, and after acl-max-staleness-ms",
  serve: "this node keeps serving with the users that it last knew",
} as const;

export class SecondaryShard extends ShardComponent {
  /** Why the requests to the first shard fail, or null. */
  problem: string | null = null;
  /** See `ShardsView.firstShardLevel`. */
  firstLevel: number | null = null;
  readonly #majority: MajorityContact;
  /** According to its latest reply. */
  #isFirstInMinority = false;
  /** Callers of `refresh`. Each needs a request that begins after its call. */
  #waiting: Confirmation[] = [];
  #isSyncing = false;
  /**
   * The group may have been replaced, or a user revoked, while this node was down. So it asks the first shard before it
   * serves.
   */
  #hasAsked = false;
  #firstAskedAtMs = Infinity;
  /** Selects the node of the first shard that is asked next. */
  #nextNode = 0;
  #failures = 0;
  readonly #reasons = new FailureReasons();
  #warnAtMs = 0;
  /** The reason that was last logged since the requests began to fail. */
  #logged: string | null = null;

  constructor(node: ShardNode, majority: MajorityContact) {
    super(node);
    this.#majority = majority;
  }

  /** See `SharedUsers.needsOtherShards`. */
  get needsOtherShards(): boolean {
    return !this.#hasAsked || this.node.isolationRule !== "serve";
  }

  /** See `SharedUsers.confirm`. */
  confirm(done: Confirmation): void {
    const node = this.node;
    if (node.isolationRule !== "majority") return this.refresh(done);
    let isOver = false;
    const finish: Confirmation = (errorText) => {
      if (isOver) return;
      isOver = true;
      cancel();
      done(errorText);
    };
    const isFirstInDoubt = this.problem !== null || this.#isFirstInMinority;
    const cancel = node.ports.after(isFirstInDoubt ? 0 : ASK_OTHERS_AFTER_MS, () =>
      node.run(this.#majority.ask(), finish),
    );
    return this.refresh((errorText) => {
      if (errorText === null && !this.#isFirstInMinority) finish(null);
    });
  }

  poll(): void {
    if (!this.#isSyncing) this.refresh(() => undefined);
  }

  /** Calls `done(null)` when this node has applied everything that the first shard had committed before the call. */
  refresh(done: Confirmation): void {
    this.#waiting.push(done);
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    this.node.run(this.#serveWaiting());
  }

  *#serveWaiting(): Task {
    while (this.#waiting.length > 0 || (this.problem !== null && !this.node.isStopped)) {
      const waiting = this.#waiting;
      this.#waiting = [];
      const errorText = yield* this.#sync();
      this.#note(errorText);
      if (errorText !== null && !this.node.isStopped) yield* this.node.sleep(SYNC_RETRY_MS);
      for (const done of waiting) done(errorText);
    }
    this.#isSyncing = false;
  }

  #note(errorText: string | null): void {
    const { ports, isStopped } = this.node;
    const nowMs = ports.monotonicMs();
    if (this.problem === null) {
      this.#warnAtMs = nowMs + QUIET_MS;
      this.#logged = null;
    }
    this.problem = errorText;
    this.#failures = errorText === null ? 0 : this.#failures + 1;
    if (errorText === null || isStopped) return;
    if (nowMs < this.#warnAtMs && !this.#isBetterReason(errorText)) return;
    this.#warnAtMs = nowMs + WARNING_INTERVAL_MS;
    this.#logged = errorText;
    ports.logger.warn(
      { reason: errorText },
      `the first shard does not confirm the users; ${CONSEQUENCES[this.node.isolationRule]}`,
    );
  }

  #isBetterReason(errorText: string): boolean {
    if (this.#logged === null) return false;
    const rank = (text: string): number => weightOf(text) + Number(text.startsWith(EXCLUDED));
    return rank(errorText) > rank(this.#logged);
  }

  *#sync(isOffering = false): Task<string | null> {
    const node = this.node;
    const { replica, record } = node;
    const { keyspace, users } = replica.machine;
    if (node.isStopped) return "CLUSTERDOWN this node is stopping";
    if (!replica.service.isCaughtUp || node.awaitsRaise) {
      return "CLUSTERDOWN this node's own group is not ready";
    }
    if (record === null && (keyspace.size > 0 || users.revision > 0)) return NOT_EMPTY;
    if (record?.id === FIRST_SHARD) return "ERR this group is a first shard; remove its shard-id";
    const request: SyncRequest = {
      group: node.report(),
      ...node.knownState(),
      ...(isOffering && { offered: offeredState(replica.machine) }),
    };
    const nodes = this.#firstNodes();
    if (nodes.length === 0) return "ERR this restored shard needs the first-shard setting";
    this.#firstAskedAtMs = Math.min(this.#firstAskedAtMs, node.ports.monotonicMs());
    const position = this.#nextNode % nodes.length;
    const rounds = 1 + Math.floor(this.#failures / nodes.length);
    const timeoutMs = Math.min(rounds * SYNC_TIMEOUT_MS, SYNC_TIMEOUT_MS_MAX);
    const outcome = yield* wait<CallOutcome>((done) =>
      this.node.calls.send(
        nodes[position],
        nodes[position].to,
        { kind: SYNC, body: request, timeoutMs },
        done,
      ),
    );
    if (!outcome.ok) {
      this.#nextNode++;
      const reason = this.#reasons.note(position, nodes.length, outcome.errorText);
      if (outcome.errorText.startsWith(EXCLUDED)) return (yield* this.#exclude()) ?? reason;
      const askingMs = node.ports.monotonicMs() - this.#firstAskedAtMs;
      this.#hasAsked ||= this.#nextNode >= nodes.length || askingMs >= FIRST_CONTACT_MS;
      return reason;
    }
    const reply = outcome.body as SyncReply;
    // Releases before 0.4.0 do not send this field.
    if (reply.isMinority === undefined) return outdatedShard(FIRST_SHARD);
    this.#reasons.clear();
    this.#isFirstInMinority = reply.isMinority;
    this.firstLevel = reply.level ?? LEVEL_0_4;
    const isNewFirst = record !== null && record.map.shards[0].clusterId !== reply.first;
    // The new first shard may come from a backup, so it gets this group's state before that is replaced.
    if (isNewFirst && !isOffering && inheritsSharedState(this.firstLevel))
      return yield* this.#sync(true);
    const error = yield* this.#copy(request, record, reply);
    this.#hasAsked ||= error === null;
    const excludedIndex = record?.excludedIndex;
    if (error !== null || excludedIndex === undefined) return error;
    return errorOf(yield* node.propose({ kind: "readmit", excludedIndex }));
  }

  /** Records that this group was removed or replaced. */
  *#exclude(): Task<string | null> {
    const record = this.node.linkedRecord;
    if (record === null || record.excludedIndex !== undefined) return null;
    return errorOf(yield* this.node.propose({ kind: "exclude" }));
  }

  /** `record` is the group's state when it asked. */
  *#copy(
    request: SyncRequest,
    record: ShardRecord | null,
    { first, parts }: SyncReply,
  ): Task<string | null> {
    const node = this.node;
    if (Object.keys(parts).length === 0) return null;
    const knownFirst = record?.map.shards[0].clusterId ?? null;
    const { id, clusterId } = request.group;
    const offered = request.offered &&
      inheritsSharedState(node.replica.machine.members.level) && {
        offered: request.offered.revisions,
      };
    const error = errorOf(
      yield* node.propose({ kind: "copy", id, clusterId, knownFirst, first, parts, ...offered }),
    );
    // The first shard waits to learn that this one has the new rule or, in a repair, which slots it holds. So sync again at once.
    const isAwaited = parts.map !== undefined || parts.settings !== undefined;
    if (error === null && isAwaited) this.#waiting.push(() => undefined);
    return error;
  }

  /** A restored group asks only the configured nodes, because those in its map belong to the original cluster. */
  #firstNodes(): readonly { name: string; peerAddress: string; to: string | null }[] {
    const { linkedRecord, options } = this.node;
    const first = linkedRecord?.map.shards[0];
    return [
      ...(first?.members.map((member) => ({ ...member, to: first.clusterId })) ?? []),
      ...options.firstShard.map(({ name, address }) => ({ name, peerAddress: address, to: null })),
    ];
  }

  /** Replies to the first shard when every member in contact has its state. */
  *settle(): Task<CallOutcome> {
    const { replica } = this.node;
    let errorText = yield* wait<string | null>((done) => this.refresh(done));
    const { appliedIndex, isWithinEntry } = replica.machine;
    const index = appliedIndex + (isWithinEntry ? 1 : 0);
    errorText ??= yield* wait<string | null>((done) => replica.access.settle(index, done));
    return errorText === null ? { ok: true, body: null } : refused(`CLUSTERDOWN ${errorText}`);
  }

  *change(body: SharedChange): Task<SharedOutcome> {
    const { staleAfterMs } = this.node.replica.access;
    const timeoutMs =
      body.kind === "ended" ? REPORT_TIMEOUT_MS : COMMIT_TIMEOUT_MS + 2 * staleAfterMs;
    const call = { kind: Request.Change, body, timeoutMs };
    const sent = yield* wait<CallOutcome>((done) => this.node.calls.call(FIRST_SHARD, call, done));
    if (!sent.ok) {
      const reason = sent.errorText.replace(/^\w+ /, "");
      const errorText = sent.isSent
        ? `UNKNOWNOUTCOME the first shard has not replied, and may have made the change: ${reason}`
        : `CLUSTERDOWN the first shard is unavailable, so nothing was changed: ${reason}`;
      return { ok: false, errorText };
    }
    const outcome = sent.body as SharedOutcome;
    // A failed refresh is harmless: the change has settled, or the map follows within a second.
    if (outcome.ok || isIncomplete(outcome.errorText)) yield* wait((done) => this.refresh(done));
    return outcome;
  }

  changeUsers(
    proposal: UsersProposal,
    actor: ShardActor,
    done: (outcome: UsersOutcome) => void,
  ): void {
    const { replica } = this.node;
    const before = replica.machine.users.all();
    const names =
      proposal.kind === "set"
        ? [proposal.name]
        : proposal.kind === "delete"
          ? proposal.names
          : null;
    const isMeant = ({ name }: { readonly name: string }): boolean => names?.includes(name) ?? true;
    // Release 0.4.0 rejects the unknown kind, whereas it would ignore an unknown field.
    const kind = proposal.alongWith === undefined ? "users" : "configure";
    this.node.run(this.change({ kind, actor, proposal }), (outcome) => {
      const { count } = outcome;
      if (!outcome.ok && count === undefined) return done(outcome);
      const all = usersDifference(before, replica.machine.users, proposal.kind);
      const changed = all.changed.filter(({ after }) => isMeant(after));
      const change = count === 0 ? null : { ...all, changed, removed: all.removed.filter(isMeant) };
      const committed = {
        ok: true,
        index: replica.machine.appliedIndex,
        count: count ?? 0,
        change,
      } as const;
      return done(outcome.ok ? committed : { ok: false, errorText: outcome.errorText, committed });
    });
  }
}
