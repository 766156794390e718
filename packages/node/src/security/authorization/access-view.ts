/**
 * Access control as commands see it: the users as applied on this node, the operations that change them, and the log of
 * denials. Names, rules and lines are byte strings (latin1), as in @ferrite/acl.
 */
import type { AccessExplanation, Verdict } from "@ferrite/acl";
import type { AclLogReason } from "../../engine/commands/denial.ts";

/** One entry of ACL LOG. As in Redis, equal denials within a minute share an entry with a count. */
export interface AclLogEntry {
  readonly id: number;
  readonly count: number;
  readonly reason: AclLogReason;
  readonly context: "toplevel" | "multi" | "lua" | "module";
  /** The command, key or channel, or "auth" for a failed authentication. A byte string of limited length. */
  readonly object: string;
  readonly username: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The client's CLIENT LIST line at the time of the denial. */
  readonly clientInfo: string;
}

/** The file that ACL SAVE writes and ACL LOAD reads. */
export interface AclFileView {
  /** Writes all users, atomically. Resolves to an error text or null; never rejects. */
  save(): Promise<string | null>;
  /** Resolves to the file's lines with all passwords hashed, or to an error that names the invalid lines. Never rejects. */
  read(): Promise<
    | { readonly ok: true; readonly lines: readonly string[] }
    | { readonly ok: false; readonly errorText: string }
  >;
}

/** INFO fields in the order in which they are printed. */
export type AccessFacts = readonly (readonly [name: string, value: string | number])[];

/** The credentials from AUTH or HELLO. The password's bytes are wiped after use. */
export interface Login {
  /** A byte string. */
  readonly user: string;
  readonly password: Buffer;
  /** The command as the client wrote it, for ACL LOG. */
  readonly command: string;
  /** AUTH was called without a user name. */
  readonly isNameless?: boolean;
}

/** "nobody" means that there is no such user. "unavailable" means that this node cannot decide at the moment. */
export interface UserRefusal {
  readonly kind: "nobody" | "denied" | "unavailable" | "tooFast";
  readonly errorText: string;
}

export type AccessExplained =
  | {
      readonly kind: "explained";
      readonly explanation: AccessExplanation;
      readonly denied: string | null;
    }
  | { readonly kind: "notACommand"; readonly errorText: string };

export type AccessCheckResult =
  | { readonly kind: "judged"; readonly verdict: Verdict; readonly denied: string | null }
  /** The command is unknown or has the wrong number of arguments. */
  | { readonly kind: "notACommand"; readonly errorText: string };
