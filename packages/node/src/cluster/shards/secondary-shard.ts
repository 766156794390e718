/** A node of any shard but the first: it copies the shared state into its group's log, and forwards changes of that state. */
import type { UsersOutcome, UsersProposal } from "../../engine/commands/views/access-state.ts";
import type { CallOutcome, ShardActor } from "../../engine/commands/views/shards-view.ts";
import { DEFAULT_CONSISTENCY_LEVEL, SHARDS_LEVEL } from "../../engine/feature-level.ts";
import { FIRST_SHARD } from "../../engine/shards/slot-map.ts";
import { NOT_EMPTY, usersDifference } from "../../engine/state-machine/shards/shards-in-apply.ts";
import type { Confirmation } from "../replica/users/freshness.ts";
import { refused, SYNC, type LinkedCalls } from "./linked-calls.ts";
import { errorOf, type ShardNode } from "./shard-node.ts";
import {
  Request,
  type SharedChange,
  type SharedOutcome,
  type SyncReply,
  type SyncRequest,
} from "./shard-requests.ts";
import { wait, type Task } from "./task.ts";

/** For one node of the first shard to reply. It grows while none does, because the shared state may be large. */
const SYNC_TIMEOUT_MS = 2000;
const SYNC_TIMEOUT_MS_MAX = 8000;
const SYNC_RETRY_MS = 100;
/** For the first shard to commit a forwarded change. Settling it may take the staleness limit on top, twice. */
const COMMIT_TIMEOUT_MS = 12_000;
const REPORT_TIMEOUT_MS = 2000;
/** A failure is logged once it has lasted this long, and then at this interval. */
const QUIET_MS = 2000;
const WARNING_INTERVAL_MS = 60_000;

export class SecondaryShard {
  /** Why the latest request to the first shard has failed, or null. */
  problem: string | null = null;
  readonly #node: ShardNode;
  readonly #calls: LinkedCalls;
  /** Each needs a request that begins after its call. */
  #waiting: Confirmation[] = [];
  #isSyncing = false;
  /** Chooses the node that is asked. */
  #turn = 0;
  #failures = 0;
  #warnAtMs = 0;

  constructor(node: ShardNode, calls: LinkedCalls) {
    this.#node = node;
    this.#calls = calls;
  }

  /** See `SharedUsers.refresh`. */
  refresh(done: Confirmation): void {
    this.#waiting.push(done);
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    this.#node.run(this.#serveWaiting());
  }

  *#serveWaiting(): Task {
    while (this.#waiting.length > 0) {
      const waiting = this.#waiting;
      this.#waiting = [];
      const errorText = yield* this.#sync();
      this.#note(errorText);
      if (errorText !== null && !this.#node.isStopped) yield* this.#node.sleep(SYNC_RETRY_MS);
      for (const done of waiting) done(errorText);
    }
    this.#isSyncing = false;
  }

  #note(errorText: string | null): void {
    const { ports, isStopped } = this.#node;
    const nowMs = ports.monotonicMs();
    if (this.problem === null) this.#warnAtMs = nowMs + QUIET_MS;
    this.problem = errorText;
    this.#failures = errorText === null ? 0 : this.#failures + 1;
    if (errorText === null || nowMs < this.#warnAtMs || isStopped) return;
    this.#warnAtMs = nowMs + WARNING_INTERVAL_MS;
    ports.logger.warn(
      { reason: errorText },
      "the first shard does not confirm the users; this node refuses clients until it has joined, " +
        "and after acl-max-staleness-ms",
    );
  }

  *#sync(): Task<string | null> {
    const node = this.#node;
    const { replica, record, linkedRecord } = node;
    const { keyspace, users } = replica.machine;
    if (node.isStopped) return "CLUSTERDOWN this node is stopping";
    if (
      !replica.service.isCaughtUp ||
      replica.members.featureLevel() < SHARDS_LEVEL ||
      node.isAwaitingRepairLevel
    ) {
      return "CLUSTERDOWN this node's own group is not ready";
    }
    if (record === null && (keyspace.size > 0 || users.revision > 0)) return NOT_EMPTY;
    if (record?.id === FIRST_SHARD) return "ERR this group is a first shard; remove its shard-id";
    const knownFirst = record?.map.shards[0].clusterId ?? null;
    const request: SyncRequest = {
      group: node.report(),
      known: linkedRecord && {
        first: knownFirst!,
        map: linkedRecord.map.revision,
        users: users.revision,
        definitions: linkedRecord.definitionsRevision,
      },
      ...(replica.members.featureLevel() >= DEFAULT_CONSISTENCY_LEVEL
        ? { settingsRevision: linkedRecord?.settingsRevision ?? -1 }
        : {}),
    };
    const outcome = yield* this.#askFirst(request);
    if (!outcome.ok) {
      this.#turn++;
      return outcome.errorText;
    }
    const { first, parts } = outcome.body as SyncReply;
    if (Object.keys(parts).length === 0) return null;
    const { id, clusterId } = request.group;
    const error = errorOf(
      yield* node.propose({ kind: "copy", id, clusterId, knownFirst, first, parts }),
    );
    // Slots are unavailable until the first shard has this shard's claims.
    const hasNewClaims =
      node.record?.repair !== undefined && node.record.repair.id !== record?.repair?.id;
    if (error === null && hasNewClaims) this.#waiting.push(() => undefined);
    return error;
  }

  /** A restored group asks only the configured nodes, because those in its map belong to the original cluster. */
  #askFirst(body: SyncRequest): Task<CallOutcome> {
    const { linkedRecord, options } = this.#node;
    const first = linkedRecord?.map.shards[0];
    const nodes = [
      ...(first?.members.map((member) => ({ ...member, to: first.clusterId })) ?? []),
      ...options.firstShard.map(({ name, address }) => ({ name, peerAddress: address, to: null })),
    ];
    return wait((done) => {
      if (nodes.length === 0)
        return done(refused("ERR this restored shard needs the first-shard setting"));
      const asked = nodes[this.#turn % nodes.length];
      const rounds = 1 + Math.floor(this.#failures / nodes.length);
      const timeoutMs = Math.min(rounds * SYNC_TIMEOUT_MS, SYNC_TIMEOUT_MS_MAX);
      return this.#calls.send(asked, asked.to, { kind: SYNC, body, timeoutMs }, done);
    });
  }

  /** Replies to the first shard when every member in contact has its state. */
  *settle(): Task<CallOutcome> {
    const { replica } = this.#node;
    let errorText = yield* wait<string | null>((done) => this.refresh(done));
    const { appliedIndex, isWithinEntry } = replica.machine;
    const index = appliedIndex + (isWithinEntry ? 1 : 0);
    errorText ??= yield* wait<string | null>((done) => replica.access.settle(index, done));
    return errorText === null ? { ok: true, body: null } : refused(`CLUSTERDOWN ${errorText}`);
  }

  *change(body: SharedChange): Task<SharedOutcome> {
    if (body.kind === "settings") {
      const errorText = yield* this.#settingsRefusal();
      if (errorText !== null) return { ok: false, errorText };
    }
    const { staleAfterMs } = this.#node.replica.access;
    const timeoutMs =
      body.kind === "ended" ? REPORT_TIMEOUT_MS : COMMIT_TIMEOUT_MS + 2 * staleAfterMs;
    const call = { kind: Request.Change, body, timeoutMs };
    const sent = yield* wait<CallOutcome>((done) => this.#calls.call(FIRST_SHARD, call, done));
    if (!sent.ok) {
      const reason = sent.errorText.replace(/^\w+ /, "");
      const errorText = sent.isSent
        ? `UNKNOWNOUTCOME the first shard has not replied, and may have made the change: ${reason}`
        : `CLUSTERDOWN the first shard is unavailable, so nothing was changed: ${reason}`;
      return { ok: false, errorText };
    }
    const outcome = sent.body as SharedOutcome;
    // If this fails, the change holds anyway: it has settled, or the map follows within a second.
    if (outcome.ok) yield* wait((done) => this.refresh(done));
    return outcome;
  }

  /** A node of release 0.2.0 cannot read a change of settings. They are copied only once both shards are beyond its level. */
  *#settingsRefusal(): Task<string | null> {
    const hasCopy = (): boolean => this.#node.record?.settingsRevision !== undefined;
    if (hasCopy()) return null;
    const errorText = yield* wait<string | null>((done) => this.refresh(done));
    if (errorText !== null || hasCopy()) return errorText;
    return (
      `REFUSED this setting needs feature level ${DEFAULT_CONSISTENCY_LEVEL} on this shard and on the first ` +
      "shard: upgrade all their members"
    );
  }

  changeUsers(
    proposal: UsersProposal,
    actor: ShardActor,
    done: (outcome: UsersOutcome) => void,
  ): void {
    const { replica } = this.#node;
    const before = replica.machine.users.all();
    const names =
      proposal.kind === "set"
        ? [proposal.name]
        : proposal.kind === "delete"
          ? proposal.names
          : null;
    const isMeant = ({ name }: { readonly name: string }): boolean => names?.includes(name) ?? true;
    this.#node.run(this.change({ kind: "users", actor, proposal }), (outcome) => {
      if (!outcome.ok) return done(outcome);
      const all = usersDifference(before, replica.machine.users, proposal.kind);
      const changed = all.changed.filter(({ after }) => isMeant(after));
      const change =
        outcome.count === 0 ? null : { ...all, changed, removed: all.removed.filter(isMeant) };
      return done({ ok: true, index: replica.machine.appliedIndex, count: outcome.count, change });
    });
  }
}
