/** Runs console sessions as ordinary clients of the RESP server, so that the same rules apply to them. */
import { clientsMaxRefusal } from "../../../security/authorization/login.ts";
import { auditClient } from "../../../security/audit/audit-client.ts";
import { authenticationAccepted } from "../../../security/audit/events.ts";
import type { ConsoleBackend } from "../../../server/http/console/console-backend.ts";
import type { RespServer } from "../../../server/redis/server.ts";

export function consoleBackend(server: RespServer): ConsoleBackend {
  return {
    enter(stream, { ends, isTls, mayBeDefault }) {
      return server.admit(stream, ends, {
        tls: isTls ? { certificate: null } : null,
        mayBeDefault,
        isOverHttp: true,
      });
    },
    logIn(client, name) {
      const users = server.guard.users();
      const user = users.get(name);
      if (user?.isEnabled !== true) return "the token's user cannot be used";
      const full = clientsMaxRefusal(user, client, (wanted) => {
        return [...server.clients()].filter((other) => other.user === wanted).length;
      });
      if (full !== null) return full;
      client.logIn(user, users);
      server.audit.record(authenticationAccepted(auditClient(client), name, "token"));
      return null;
    },
  };
}
