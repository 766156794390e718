import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import type { Visitor } from "../console/console-backend.ts";
import type { Proof } from "../console/login.ts";
import type { ConsoleSession } from "../console/session.ts";
import type { TokenRights } from "../tokens/token.ts";

/** Who asks, once that is known. */
export interface Caller {
  /** As the trail has it: the token's name is the client's, the user is there when the token acts as one. */
  readonly client: AuditClient;
  /** What is asked: "POST /admin/drain". */
  readonly request: string;
  readonly from: Pick<Visitor, "ends" | "isTls">;
  /** Null: nothing is known yet, but a password that is to be checked. */
  readonly rights: TokenRights | null;
  /** What was shown; null for a session. */
  readonly proof: Proof | null;
  /** Of the console. */
  readonly session: ConsoleSession | null;
}
