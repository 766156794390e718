/** INFO security: users, logins, denials and the audit trail of this node. */
import type { ServerView } from "../../views/server-view.ts";
import type { InfoLine } from "./info-line.ts";

export function securityLines({ access }: ServerView): readonly InfoLine[] {
  return access.facts();
}
