/**
 * Applies membership writes to the members table, using the entry's time. A removed member loses its write session
 * (sessions.ts) and its audit log hash (anchors.ts) at the same log position on every node.
 */
import type { Configuration, NodeId } from "@ferrite/raft";
import type { MembersTable } from "../membership/members-table.ts";
import {
  commandOf,
  readLeaderWrite,
  readMemberWrite,
  type MemberWrite,
} from "../membership/member-writes.ts";
import type { Reply } from "../resp/reply.ts";
import { uuidBytes } from "./batch.ts";
import { ReplicaError } from "./errors.ts";
import { InternalWrite } from "./internal-writes.ts";
import type { Anchors } from "./anchors.ts";
import type { Sessions } from "./sessions.ts";
import { canReplay, changesMembers } from "../replay/level-rules.ts";

export interface MembersInApplyParts {
  readonly members: MembersTable;
  readonly sessions: Sessions;
  readonly anchors: Anchors;
  /** The highest feature level that this version knows. */
  readonly supportedLevel: number;
}

export interface MemberWritePlace {
  /** The node that proposed the write. */
  readonly origin: NodeId;
  /** True if the node wrote it on its own behalf rather than for a user. */
  readonly byNode: boolean;
  readonly configuration: Configuration;
  readonly timeMs: number;
  /** Returns null if the requesting user may run this command, else the error reply. */
  refusal(command: string): string | null;
}

export class MembersInApply {
  readonly #parts: MembersInApplyParts;

  constructor(parts: MembersInApplyParts) {
    this.#parts = parts;
  }

  /** Applies a write from any node, and replies with the ID of an accepted change. Returns whether the write was accepted. */
  write(words: readonly string[], place: MemberWritePlace, reply: Reply): boolean {
    const { members } = this.#parts;
    const write = readMemberWrite(words[1] ?? "");
    if (write === null) {
      reply.error("ERR this is no write of the membership");
      return false;
    }
    if (!changesMembers(members.level)) {
      reply.error("REFUSED the members are still forming the cluster; try again in a moment");
      return false;
    }
    const outcome = this.#run(write, place);
    if (typeof outcome === "string") reply.error(outcome);
    else reply.integer(outcome);
    return typeof outcome !== "string";
  }

  /** Returns an error reply or the ID of the change. */
  #run(write: MemberWrite, place: MemberWritePlace): string | number {
    const { members } = this.#parts;
    const { origin, timeMs } = place;
    if (write.write === "announce" || write.write === "join") {
      if (!place.byNode) return "NOPERM only a node itself may write this";
      const error =
        write.write === "announce"
          ? members.announce(origin, write)
          : members.join(origin, write, timeMs);
      return error ?? 0;
    }
    const refusal = place.refusal(commandOf(write));
    if (refusal !== null) return refusal;
    if (write.write === "priority") return members.prioritize(write.name, write.priority) ?? 0;
    const outcome =
      write.write === "cancel" ? members.cancel() : members.ask(write, place.configuration, timeMs);
    return outcome.ok ? outcome.changeId : outcome.errorText;
  }

  /** Applies a write that only the leader makes. */
  lead(words: readonly string[], configuration: Configuration, timeMs: number): void {
    const { members } = this.#parts;
    if (words[0] !== InternalWrite.LeadMembers) throw unknownWrite(words[0]);
    const write = readLeaderWrite(words[1] ?? "");
    if (write === null) throw unknownWrite(words[1]);
    this.#depart(members.lead(write, configuration, timeMs));
  }

  /**
   * Raises the cluster's feature level.
   * @throws ReplicaError UNKNOWN_ENTRY if this version does not support the level, as it could misinterpret later entries
   */
  raise(words: readonly string[]): void {
    const { members, supportedLevel } = this.#parts;
    const [name, levelText = "", version = ""] = words;
    const level = Number(levelText);
    if (name !== InternalWrite.RaiseLevel || !Number.isSafeInteger(level) || level < 1) {
      throw unknownWrite(words.join(" "));
    }
    checkLevel({ level, version, supportedLevel }, "UNKNOWN_ENTRY");
    members.raise(level, version);
  }

  /** Applies a Raft configuration entry. */
  configured(before: Configuration, now: Configuration): void {
    this.#depart(this.#parts.members.configured(before, now));
  }

  #depart(departures: {
    readonly removed: readonly NodeId[];
    readonly forgotten: readonly NodeId[];
  }): void {
    const { sessions, anchors } = this.#parts;
    for (const id of departures.removed) {
      sessions.end(originKey(id));
      anchors.forget(id);
    }
    for (const id of departures.forgotten) sessions.forget(originKey(id));
  }
}

/** @throws ReplicaError with `code` if this version does not support the level. The message names a version that does. */
export function checkLevel(
  reached: { readonly level: number; readonly version: string; readonly supportedLevel: number },
  code: "UNKNOWN_ENTRY" | "BAD_SNAPSHOT",
): void {
  const { level, version, supportedLevel } = reached;
  if (!canReplay(level)) {
    throw new ReplicaError(
      code,
      `this data has feature level ${level}, which only development builds before 0.1.0 wrote; run version 0.3.0 on ` +
        "all members, then send SAVE to each and take a new backup before you upgrade",
    );
  }
  if (level <= supportedLevel) return;
  throw new ReplicaError(
    code,
    `the cluster is at feature level ${level}, this version knows levels up to ${supportedLevel}; run version ` +
      `${version === "" ? "that raised it" : version} or later on this node`,
  );
}

function originKey(id: NodeId): string {
  return uuidBytes(id).toString("latin1");
}

function unknownWrite(what: string | undefined): ReplicaError {
  return new ReplicaError(
    "UNKNOWN_ENTRY",
    `the leader wrote "${(what ?? "").slice(0, 100)}", which this version does not know; run the version that wrote it`,
  );
}
