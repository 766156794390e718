/**
 * Writes that only nodes can make, such as changes of users and members, and audit log anchors. They are records in batches of commands, so
 * they get the same deduplication, retries and ordering as client writes.
 *
 *   0   *3\r\n $7\r\nacl.set\r\n $3\r\nbob\r\n $2\r\non\r\n
 *   ^   ^
 *   |   the words of the write, in the form of a command
 *   a byte that starts no command; Replica.submit rejects it from clients
 *
 * Words are byte strings, with one character per byte (latin1).
 */
import type { Argv } from "../resp/argv.ts";
import type { BatchReader } from "./batch.ts";
import { readCommandRecord } from "./command-record.ts";
import type { ApplyOutcome, UserTable, NewCommandsPolicy } from "@ferrite/acl";

const INTERNAL_MARK = 0;

/** The first word of a write. These names are stored in logs, so their meaning must never change. */
export const InternalWrite = {
  SetUser: "acl.set",
  DeleteUsers: "acl.delete",
  ReplaceUsers: "acl.replace",
  SeedUsers: "acl.seed",
  SetPolicy: "acl.policy",
  Anchor: "audit.anchor",
  /** Start a comparison of the members' states, and report one member's result (cluster/replica/checks/state-checks.ts). */
  CheckState: "state.check",
  ReportState: "state.report",
  /** Changes cluster-wide settings. The words alternate names and values (cluster-settings.ts). */
  ChangeSettings: "settings.change",
  /** One CONFIG SET that changes users and more, from feature level 13. Each word is a JSON array with the words of one write. */
  Configure: "settings.configure",
  /** The initial settings of a new cluster, proposed by a starting node. */
  FirstSettings: "settings.first",
  /** Writes about blocked clients (waiting-service.ts). */
  ClaimForWaiter: "waiting.claim",
  CancelWaiter: "waiting.cancel",
  DropWaiters: "waiting.drop",
  GiveBack: "waiting.return",
  /** The subscriber counts of a node (subscriber-table.ts), from feature level 12. */
  Subscribers: "subscribers",
  /** A node has a Redis replica (feed/change-feed.ts), from feature level 12. The words are the ID for a new stream and, for WAIT, `FEED_GETACK`. */
  RenewFeed: "feed.renew",
  /** Writes of a sharded cluster (shards/shard-writes.ts). */
  Shard: "shard",
  CopyShared: "shard.copy",
  /** Replaces a command that was skipped in safe mode. It needs no feature level: earlier versions also only reply with an error. */
  Skipped: "skipped",
  /** A membership write from any node (engine/membership/member-writes.ts). */
  Members: "members",
  /** A membership write from the leader, valid only in batches of kind "leader". */
  LeadMembers: "members.lead",
  /** The new feature level, the version that raises it and, from level 12, `Anchors.nameKey`. It is valid only in batches of kind "raise". */
  RaiseLevel: "cluster.level",
} as const;
export type InternalWrite = (typeof InternalWrite)[keyof typeof InternalWrite];

export const FEED_GETACK = "getack";

/** @throws RangeError if a word has a character above 0xff, which latin1 encoding would alter */
export function encodeInternalWrite(name: InternalWrite, words: readonly string[]): Buffer {
  const parts = [name, ...words].map((word) => {
    for (let at = 0; at < word.length; at++) {
      if (word.charCodeAt(at) > 0xff) throw new RangeError("a word of a write is no byte string");
    }
    return `$${word.length}\r\n${word}\r\n`;
  });
  return Buffer.from(`\0*${parts.length}\r\n${parts.join("")}`, "latin1");
}

/** Checks only the leading mark. */
export function isInternalWrite(buffer: Uint8Array, start: number, end: number): boolean {
  return start < end && buffer[start] === INTERNAL_MARK;
}

/** The words of the internal write in the current record, or null if it is malformed. */
export function readInternalWrite(reader: BatchReader, argv: Argv): readonly string[] | null {
  const { buffer, recordStart, recordEnd } = reader;
  if (!readCommandRecord(buffer, recordStart + 1, recordEnd, argv)) return null;
  return Array.from({ length: argv.count }, (_, at) => argv.latin1(at));
}

// Encodes ACL changes as internal writes, and applies them to the user table deterministically, with the entry's time.

/** A change of users, to be proposed to the log. Passwords are already hashed. Names, rules and lines are byte strings. */
export type UsersProposal = UsersWrite & {
  /** The words of the other writes of the same CONFIG SET. One record holds them and this one. */
  readonly alongWith?: readonly (readonly string[])[];
};

type UsersWrite =
  | { readonly kind: "set"; readonly name: string; readonly rules: readonly string[] }
  | { readonly kind: "delete"; readonly names: readonly string[] }
  /** ACL LOAD: the lines replace all users. */
  | { readonly kind: "replace"; readonly lines: readonly string[] }
  /** Like "replace", but only if the cluster's users have never been changed. */
  | { readonly kind: "seed"; readonly lines: readonly string[] }
  /** `acl-new-commands`: the known commands, and the policy for all others. */
  | {
      readonly kind: "policy";
      readonly policy: NewCommandsPolicy;
      readonly known: readonly string[];
    };

export type UsersWriteKind = UsersProposal["kind"];

const KINDS: ReadonlyMap<string, UsersWriteKind> = new Map([
  [InternalWrite.SetUser, "set"],
  [InternalWrite.DeleteUsers, "delete"],
  [InternalWrite.ReplaceUsers, "replace"],
  [InternalWrite.SeedUsers, "seed"],
  [InternalWrite.SetPolicy, "policy"],
]);

/** @throws RangeError if a name, rule or line is not a byte string */
export function encodeUsersWrite(proposal: UsersProposal): Buffer {
  const own = usersWriteWords(proposal);
  const [name, ...words] = own;
  if (proposal.alongWith === undefined) return encodeInternalWrite(name, words);
  const writes = [...proposal.alongWith, own].map((write) => JSON.stringify(write));
  return encodeInternalWrite(InternalWrite.Configure, writes);
}

export function usersWriteWords(write: UsersWrite): readonly [InternalWrite, ...string[]] {
  switch (write.kind) {
    case "set":
      return [InternalWrite.SetUser, write.name, ...write.rules];
    case "delete":
      return [InternalWrite.DeleteUsers, ...write.names];
    case "replace":
      return [InternalWrite.ReplaceUsers, ...write.lines];
    case "policy":
      return [InternalWrite.SetPolicy, write.policy, ...write.known];
    default:
      return [InternalWrite.SeedUsers, ...write.lines];
  }
}

/** Undefined if the write does not change the users. */
export function usersWriteKind(words: readonly string[]): UsersWriteKind | undefined {
  return KINDS.get(words[0]);
}

export function applyUsersWrite(
  users: UserTable,
  kind: UsersWriteKind,
  words: readonly string[],
  timeMs: number,
): ApplyOutcome {
  const rest = words.slice(1);
  switch (kind) {
    case "set":
      if (rest.length === 0) return { ok: false, errorText: "ERR the change names no user" };
      return users.setUser(rest[0], rest.slice(1), timeMs);
    case "delete":
      return users.deleteUsers(rest);
    case "replace":
      return users.replaceAll(rest, timeMs);
    case "policy": {
      const [policy, ...known] = rest;
      if (policy === "allow" || policy === "deny") return users.setCommandPolicy({ policy, known });
      return { ok: false, errorText: "ERR the policy for new commands is neither allow nor deny" };
    }
    default:
      return users.seed(rest, timeMs);
  }
}
