/** Applies internal writes (internal-writes.ts): authorizes each one and dispatches it to its part of the state. */
import type { UserTable } from "@ferrite/acl";
import type { Configuration, Index } from "@ferrite/raft";
import type { KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import { isSharedSetting } from "../commands/agreed-settings.ts";
import { FEATURE_LEVEL_MIN, LEVEL_0_3, LEVEL_0_4 } from "../feature-level.ts";
import type { Reply } from "../resp/reply.ts";
import type { Anchors } from "./anchors.ts";
import type { ApplyListener } from "./apply-listener.ts";
import type { ClusterSettings } from "./cluster-settings.ts";
import { BatchKind, NODE_ACTOR_ID, uuidText, type BatchReader } from "./batch.ts";
import { unreadableEntry } from "./errors.ts";
import { ChangeFeed } from "./feed/change-feed.ts";
import { InternalWrite, readInternalWrite } from "./internal-writes.ts";
import type { MembersInApply } from "./members-in-apply.ts";
import { applyUsersWrite, usersWriteKind, type UsersWriteKind } from "./users-writes.ts";
import type { SubscriberTable } from "./subscriber-table.ts";
import type { WaitingService } from "./waiting-service.ts";
import { applyWaitingWrite } from "./waiting-writes.ts";
import { NODE_ONLY, type WriteCheck } from "./write-check.ts";
import { withSharedSettings } from "../shards/map-changes.ts";
import { ALL_SLOTS, formatSlots } from "../shards/slots.ts";
import { watchingRule } from "./shards/isolation-in-apply.ts";
import {
  applyShardWrite,
  type ShardParts,
  type ShardWritePlace,
} from "./shards/shards-in-apply.ts";

export interface InternalWritesParts {
  readonly users: UserTable;
  readonly anchors: Anchors;
  readonly membership: MembersInApply;
  readonly settings: ClusterSettings;
  readonly keyspace: Pick<KeyspaceApi, "size">;
  readonly check: WriteCheck;
  readonly waiting: WaitingService;
  readonly subscribers: SubscriberTable;
  readonly shardParts: ShardParts;
  readonly attempt: ShardWritePlace["attempt"];
}

/** The log position of a write, with the time and Raft configuration at that position. */
export interface WritePlace {
  readonly index: Index;
  readonly timeMs: number;
  readonly configuration: Configuration;
}

export class InternalWritesInApply {
  readonly #parts: InternalWritesParts;
  /** Positioned at the record being applied. */
  readonly #reader: BatchReader;
  readonly #argv: Argv;

  constructor(parts: InternalWritesParts, reader: BatchReader, argv: Argv) {
    this.#parts = parts;
    this.#reader = reader;
    this.#argv = argv;
  }

  /** Applies the current record of a batch of commands. */
  run(place: WritePlace, reply: Reply, listener: ApplyListener): void {
    const reader = this.#reader;
    const words = readInternalWrite(reader, this.#argv);
    if (words === null) return reply.error("ERR Protocol error: the record is not a write");
    if (words[0] === InternalWrite.Skipped) {
      return reply.error(
        "ERR an operator skipped this command, or it needs a lost cold value; it was not applied",
      );
    }
    const kind = usersWriteKind(words);
    if (kind !== undefined) return this.#changeUsers({ ...place, kind, words }, reply, listener);
    if (words[0] === InternalWrite.Members)
      return this.#changeMembers(place, words, reply, listener);
    if (words[0] === InternalWrite.ChangeSettings || words[0] === InternalWrite.FirstSettings) {
      return this.#changeSettings(place, words, reply);
    }
    if (words[0] === InternalWrite.Shard || words[0] === InternalWrite.CopyShared) {
      return replyCount(reply, this.#changeShards(place, words[1] ?? "", listener));
    }
    if (isStateWrite(words) && reader.recordUserId === NODE_ACTOR_ID) {
      listener.stateWrite?.(words, uuidText(reader.originKey), place.index);
      return reply.ok();
    }
    if (reader.recordUserId === NODE_ACTOR_ID) {
      const { waiting, subscribers } = this.#parts;
      if (words[0] === InternalWrite.Subscribers)
        return replyCount(reply, subscribers.apply(words.slice(1)));
      if (words[0] === InternalWrite.RenewFeed) return this.#renewFeed(place, words[1], reply);
      const waiters = applyWaitingWrite(waiting, words, reader.originKey, listener);
      if (waiters !== null) return replyCount(reply, waiters);
    }
    if (words[0] !== InternalWrite.Anchor || reader.recordUserId !== NODE_ACTOR_ID) {
      return reply.error("ERR unknown internal write in the log");
    }
    const error = this.#parts.anchors.apply(reader.originKey, words, place.configuration);
    return error === null ? reply.ok() : reply.error(error);
  }

  #changeUsers(
    write: WritePlace & { readonly kind: UsersWriteKind; readonly words: readonly string[] },
    reply: Reply,
    listener: ApplyListener,
  ): void {
    const { users, check, shardParts } = this.#parts;
    if (shardParts.shards.isSecondary) return reply.error("ERR only the first shard changes users");
    const refusal = check.actorRefusal(this.#reader, write.timeMs, write.kind);
    if (refusal !== null) return reply.error(refusal);
    const outcome = applyUsersWrite(users, write.kind, write.words, write.timeMs);
    if (!outcome.ok) return reply.error(outcome.errorText);
    if (outcome.change !== null) listener.usersChanged(outcome.change, write.index);
    return reply.integer(outcome.count);
  }

  #changeShards(
    { index, timeMs }: WritePlace,
    word: string,
    listener: ApplyListener,
  ): number | string {
    const { shardParts, check, attempt } = this.#parts;
    const refusal = (command: string | null): string | null => {
      if (command !== null) return check.commandRefusal(this.#reader, timeMs, command);
      return this.#reader.recordUserId === NODE_ACTOR_ID ? null : NODE_ONLY;
    };
    const { shards, changes } = shardParts;
    const ownedSlots = (): string => formatSlots(shards.record?.owned ?? ALL_SLOTS);
    const before = ownedSlots();
    const outcome = applyShardWrite(shardParts, word, { index, listener, refusal, attempt });
    // The keys of a slot come and go without commands, so replicas need a new copy.
    if (ownedSlots() !== before) changes.endFeed();
    changes.feed?.followLibraries();
    this.#checkFeedSetting();
    return outcome;
  }

  #sendsJson(): boolean {
    return this.#parts.settings.current.replicatesJson === "yes";
  }

  #checkFeedSetting(): void {
    const { changes } = this.#parts.shardParts;
    if (changes.feed?.hasJson === !this.#sendsJson()) changes.endFeed();
  }

  #renewFeed({ timeMs }: WritePlace, id: string, reply: Reply): void {
    const { changes, keyspace, scripts, members } = this.#parts.shardParts;
    if (members.level < LEVEL_0_4) return reply.error("ERR unknown internal write in the log");
    const first = { id, offset: 0, renewedAtMs: timeMs, hasJson: this.#sendsJson() };
    (changes.feed ??= new ChangeFeed(first, keyspace, scripts.libraries)).renew(timeMs);
    return reply.ok();
  }

  #changeSettings({ timeMs }: WritePlace, [name, ...words]: readonly string[], reply: Reply): void {
    const { settings, keyspace, check, shardParts } = this.#parts;
    const { shards } = shardParts;
    const isFirst = name === InternalWrite.FirstSettings;
    const sharesAll = shards.record?.map.sharedSettings !== undefined;
    // Only the first shard decides the shared settings, and a new shard's configuration does not override them.
    const changes = shards.isSecondary
      ? words.filter(
          (_word, at) => !(isFirst && sharesAll) && !isSharedSetting(words[at - (at % 2)]),
        )
      : words;
    const refusal =
      isFirst && this.#reader.recordUserId !== NODE_ACTOR_ID
        ? NODE_ONLY
        : check.commandRefusal(this.#reader, timeMs, "config|set");
    const change = (): string | null => {
      const error = isFirst ? settings.begin(changes, keyspace.size > 0) : settings.change(changes);
      if (error !== null || isFirst || !sharesAll || shards.isSecondary) return error;
      const names = changes.filter((_word, at) => at % 2 === 0);
      shards.update({ map: withSharedSettings(shards.record.map, names) });
      return null;
    };
    const error = refusal ?? watchingRule(shards, settings, change);
    this.#checkFeedSetting();
    return error === null ? reply.ok() : reply.error(error);
  }

  #changeMembers(
    { index, timeMs, configuration }: WritePlace,
    words: readonly string[],
    reply: Reply,
    listener: ApplyListener,
  ): void {
    const { membership, check } = this.#parts;
    const reader = this.#reader;
    const hasChanged = membership.write(
      words,
      {
        origin: uuidText(reader.originKey),
        byNode: reader.recordUserId === NODE_ACTOR_ID,
        configuration,
        timeMs,
        refusal: (command) => check.commandRefusal(reader, timeMs, command),
      },
      reply,
    );
    if (hasChanged) listener.membersChanged(index);
  }

  /**
   * Applies a batch that only the leader itself may append: a feature level raise or a step of a membership change. Returns the number of
   * records.
   */
  lead({ index, timeMs, configuration }: WritePlace, listener: ApplyListener): number {
    const { membership } = this.#parts;
    const reader = this.#reader;
    let records = 0;
    while (reader.next()) {
      records++;
      const words = readInternalWrite(reader, this.#argv);
      if (words === null) throw unreadableEntry(index, "a record of the leader");
      if (reader.kind === BatchKind.Raise) this.#raise(words);
      else membership.lead(words, configuration, timeMs);
    }
    if (records !== reader.count) {
      throw unreadableEntry(index, `${records} of ${reader.count} records`);
    }
    listener.membersChanged(index);
    return records;
  }

  /**
   * The first raise of the feature level goes straight to the level of the release that formed the cluster, so it
   * identifies a new cluster.
   */
  #raise(words: readonly string[]): void {
    const { membership, settings, shardParts } = this.#parts;
    const before = shardParts.members.level;
    membership.raise(words);
    // Another release may translate the same writes into other bytes.
    shardParts.changes.endFeed();
    this.#parts.anchors.nameKey ??= words.at(3);
    const { level } = shardParts.members;
    if (before === FEATURE_LEVEL_MIN && level >= LEVEL_0_3) settings.adoptNewDefaults();
    if (before < LEVEL_0_4 && level >= LEVEL_0_4 && !shardParts.shards.isSecondary)
      settings.replaceSessionDefault();
  }
}

function replyCount(reply: Reply, outcome: number | string): void {
  if (typeof outcome === "string") reply.error(outcome);
  else reply.integer(outcome);
}

function isStateWrite(words: readonly string[]): boolean {
  return words[0] === InternalWrite.CheckState || words[0] === InternalWrite.ReportState;
}
