/** The node's side of `ferrite user recover`: it executes the requests that appear in its data directory. */
import { parseStoredPassword } from "@ferrite/acl";
import { committedOutcome, proposeAsNode, type AccessState } from "../access-state.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { userRecovered } from "../audit/events.ts";
import type { SealingKeys } from "../authorization/file-sealing.ts";
import { checkRequestAge, RequestPoller } from "../authorization/operator-requests.ts";
import {
  decodeRequest,
  RECOVERY_CHANNEL,
  type RecoveryReply,
  type RecoveryRequest,
} from "./recovery-files.ts";

export const RECOVERY_POLL_INTERVAL_MS = 1000;

export interface RecoveryServiceParts {
  readonly dataDirectory: string;
  readonly state: Pick<AccessState, "credentialsRefusal" | "propose">;
  readonly atRest: SealingKeys | null;
  readonly audit: Pick<AuditTrail, "record" | "refusal">;
  readonly logger: Pick<ServerLogger, "warn">;
}

export class RecoveryService {
  readonly #parts: RecoveryServiceParts;
  readonly #poller: RequestPoller<RecoveryRequest>;

  constructor(parts: RecoveryServiceParts) {
    this.#parts = parts;
    this.#poller = new RequestPoller(RECOVERY_CHANNEL, {
      dataDirectory: parts.dataDirectory,
      logger: parts.logger,
      decode: (path, bytes) => {
        const request = decodeRequest(path, bytes, parts.atRest);
        checkRequestAge(path, request.createdAtMs);
        // Nothing but a salted hash may reach the Raft log.
        parseStoredPassword(request.passwordHash);
        return request;
      },
      execute: async (request) =>
        request instanceof Error
          ? this.#failed(null, request.message)
          : await this.#execute(request),
    });
  }

  /** Serves the waiting requests one at a time. Never rejects. */
  poll(): Promise<void> {
    return this.#poller.poll();
  }

  async #execute(request: RecoveryRequest): Promise<RecoveryReply> {
    const { state, audit, logger } = this.#parts;
    const name = Buffer.from(request.name).toString("latin1");
    // A change during startup would prevent a new cluster from getting its initial users.
    const refusal = state.credentialsRefusal() ?? audit.refusal();
    if (refusal !== null) return this.#failed(name, refusal);
    const rules = ["reset", "on", `#${request.passwordHash}`, "~*", "&*", "+@all"];
    const reply = await proposeAsNode(state, { kind: "set", name, rules });
    const outcome = committedOutcome(reply);
    if (!outcome.ok) return this.#failed(name, outcome.errorText);
    const { index, change } = outcome;
    const { before, after } = change?.changed[0] ?? {};
    audit.record(
      userRecovered(name, {
        position: { index },
        before: before?.describe(),
        after: after?.describe(),
      }),
    );
    logger.warn(
      { user: request.name, index },
      "`ferrite user recover` gave a user all permissions and a new password",
    );
    return {
      outcome: before === null ? "created" : "reset",
      ...(reply.ok ? {} : { warning: reply.errorText }),
    };
  }

  #failed(name: string | null, reason: string): RecoveryReply {
    this.#parts.audit.record(userRecovered(name, { refusal: reason }));
    return { outcome: reason.startsWith("UNKNOWNOUTCOME") ? "unknown" : "refused", reason };
  }
}
