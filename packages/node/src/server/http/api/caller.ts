import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import type { Visitor } from "../console/console-backend.ts";
import type { Proof } from "../console/login.ts";
import type { ConsoleSession } from "../console/session.ts";
import type { TokenRights } from "../tokens/token.ts";

/** The sender of a request, as identified by authentication (gate.ts). */
export interface Caller {
  /** The client for the audit log: its name is the token's, and it has a user if the token acts as one. */
  readonly client: AuditClient;
  /** For example "POST /admin/drain". */
  readonly request: string;
  readonly from: Pick<Visitor, "ends" | "isTls">;
  /** Null for a console login whose password has not been checked yet. */
  readonly rights: TokenRights | null;
  /** The credentials presented; null for a session. */
  readonly proof: Proof | null;
  /** The console session, if any. */
  readonly session: ConsoleSession | null;
}
