/** Establishes that this shard is in contact with a majority of the shards. DESIGN.md has the safety argument. */
import type { CallOutcome } from "./shards-view.ts";
import { isMajority, votingShards, FIRST_SHARD } from "../../engine/shards/slot-map.ts";
import type { Confirmation } from "../replica/users/freshness.ts";
import { ShardComponent, refused, type ShardNode } from "./shard-node.ts";
import { errorOf } from "../replica/context/internal-client.ts";
import { isKnownState, MALFORMED, Request, type SyncReply } from "./shard-requests.ts";
import { partsFor } from "./shared-parts.ts";
import { wait, type Task } from "./task.ts";

const VOTE_TIMEOUT_MS = 2000;
const RETRY_MS = 100;
/** The first shard's nodes ask this many times per staleness limit, and at least once per `ASK_INTERVAL_MS_MAX`. */
const ASKS_PER_LIMIT = 8;
const ASK_INTERVAL_MS_MAX = 1000;
const NO_MAJORITY =
  "CLUSTERDOWN this shard is not in contact with a majority of the shards; the request did not run";

export class MajorityContact extends ShardComponent {
  /** On the first shard: it is not a majority by itself. */
  #needsVotes = false;
  /** On the first shard: when the latest successful round of votes began. */
  #confirmedAtMs = -Infinity;
  /** The clock was read in this event loop turn, and the confirmation was valid. */
  #isValidThisTurn = false;
  /** The callers of `renew` while a round runs. */
  #waiting: Confirmation[] | null = null;

  constructor(node: ShardNode) {
    super(node);
    node.calls.serve(Request.Vote, (body, reply, from) =>
      node.run(this.#vote(body, from.shardId), reply),
    );
  }

  /** Whether this is the first shard, and no majority has confirmed it within the staleness limit. */
  get isMinority(): boolean {
    if (!this.#needsVotes || this.#isValidThisTurn) return false;
    const { ports, replica } = this.node;
    if (ports.monotonicMs() - this.#confirmedAtMs >= replica.access.maxStalenessMs) return true;
    this.#isValidThisTurn = true;
    ports.defer(() => (this.#isValidThisTurn = false));
    return false;
  }

  /** To be called several times a second, and whenever the shard state has changed. */
  check(): void {
    const { linkedRecord: record, isolationRule, ports, replica } = this.node;
    this.#needsVotes =
      record?.id === FIRST_SHARD &&
      isolationRule === "majority" &&
      !isMajority(record.map, [FIRST_SHARD]);
    const intervalMs = Math.min(
      replica.access.maxStalenessMs / ASKS_PER_LIMIT,
      ASK_INTERVAL_MS_MAX,
    );
    const isDue = this.#needsVotes && ports.monotonicMs() - this.#confirmedAtMs >= intervalMs;
    if (isDue && this.#waiting === null) this.renew(() => undefined);
  }

  /** On the first shard, calls `done` with the result of the current or a new round of votes. */
  renew(done: Confirmation): void {
    if (this.#waiting !== null) return void this.#waiting.push(done);
    const waiting = [done];
    this.#waiting = waiting;
    const askedAtMs = this.node.ports.monotonicMs();
    return this.node.run(this.ask(), (errorText) => {
      if (errorText === null) this.#confirmedAtMs = askedAtMs;
      this.#waiting = null;
      for (const each of waiting) each(errorText);
    });
  }

  /** One round of votes. Returns null when this group has committed everything that a majority had when the round began. */
  *ask(): Task<string | null> {
    const node = this.node;
    // The group may have confirmed other voting shards than this node has applied.
    const errorText =
      (yield* wait<string | null>((done) => node.replica.confirmRead(done))) ??
      (yield* wait<string | null>((done) => this.#collectVotes(done)));
    if (errorText !== null && !node.isStopped) yield* node.sleep(RETRY_MS);
    return errorText;
  }

  #collectVotes(done: Confirmation): void {
    const node = this.node;
    const record = node.linkedRecord;
    if (record === null || record.excludedIndex !== undefined) return done(NO_MAJORITY);
    const { map } = record;
    const votes = [record.id];
    const others = votingShards(map).filter(({ id }) => id !== record.id);
    let left = others.length;
    if (isMajority(map, votes)) return done(null);
    for (const { id } of others) {
      node.run(this.#askShard(id), (isGranted) => {
        if (isMajority(map, votes)) return;
        if (isGranted) votes.push(id);
        if (isMajority(map, votes)) done(null);
        else if (--left === 0) done(NO_MAJORITY);
      });
    }
    return undefined;
  }

  /** A vote counts only after this group has committed the newer state that came with it. */
  *#askShard(shardId: number): Task<boolean> {
    const node = this.node;
    const body = node.knownState();
    const call = { kind: Request.Vote, body, timeoutMs: VOTE_TIMEOUT_MS };
    const outcome = yield* wait<CallOutcome>((done) => this.node.calls.call(shardId, call, done));
    if (!outcome.ok) return false;
    const { first, parts } = outcome.body as SyncReply;
    if (Object.keys(parts).length === 0) return true;
    const group = { id: node.shardId, clusterId: node.options.clusterId };
    const copied = yield* node.propose({ kind: "copy", ...group, knownFirst: first, first, parts });
    return errorOf(copied) === null;
  }

  *#vote(body: unknown, shardId: number): Task<CallOutcome> {
    const node = this.node;
    if (!isKnownState(body)) return refused(MALFORMED);
    const before = node.linkedRecord?.map;
    const unconfirmed = yield* wait<string | null>((done) => node.replica.confirmRead(done));
    if (unconfirmed !== null) return refused(unconfirmed);
    const record = node.linkedRecord;
    const first = body.known?.first;
    if (record?.excludedIndex !== undefined || record?.map.shards[0].clusterId !== first) {
      return refused("ERR the two shards do not have the same first shard");
    }
    // The caller was authorized by the earlier map, and the entries that were applied since may have replaced it.
    const groupIn = (map: typeof before): unknown =>
      map?.shards.find(({ id }) => id === shardId)?.clusterId;
    if (first === undefined || groupIn(before) !== groupIn(record?.map)) {
      return refused("ERR the group is no longer a shard");
    }
    const parts = shardId === FIRST_SHARD ? {} : partsFor(node, shardId, body);
    const reply: SyncReply = { first, parts };
    return { ok: true, body: reply };
  }
}
