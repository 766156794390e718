/** The node's side of `ferrite user recover`: it executes the requests that appear in its data directory. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { parseStoredPassword } from "@ferrite/acl";
import {
  committedOutcome,
  type AccessState,
  type UsersOutcome,
} from "../../engine/commands/views/access-state.ts";
import { replaceFile } from "../../platform/files/index.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { userRecovered } from "../audit/events.ts";
import type { SealingKeys } from "../authorization/file-sealing.ts";
import { readTrustedFile } from "../authorization/trusted-file.ts";
import {
  claimRequest,
  decodeRequest,
  isRequestName,
  RECOVERY_FILE_BYTES_MAX,
  recoveryRefused,
  replyPathOf,
  REQUEST_LIFETIME_MS,
  type RecoveryReply,
  type RecoveryRequest,
} from "./recovery-files.ts";

export const RECOVERY_POLL_INTERVAL_MS = 1000;
const FAILURE_LOG_INTERVAL_MS = 600_000;

export interface RecoveryServiceParts {
  readonly dataDirectory: string;
  readonly state: Pick<AccessState, "credentialsRefusal" | "propose">;
  readonly atRest: SealingKeys | null;
  readonly audit: Pick<AuditTrail, "record" | "refusal">;
  readonly logger: Pick<ServerLogger, "warn">;
}

export class RecoveryService {
  readonly #parts: RecoveryServiceParts;
  readonly #failures = new LogLimiter(FAILURE_LOG_INTERVAL_MS);
  #isPolling = false;

  constructor(parts: RecoveryServiceParts) {
    this.#parts = parts;
  }

  /** Serves the waiting requests one at a time. Never rejects. */
  async poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const { dataDirectory } = this.#parts;
    try {
      for (const name of (await readdir(dataDirectory)).filter(isRequestName)) {
        await this.#serve(join(dataDirectory, name)).catch((error: Error) => this.#log(error));
      }
    } catch (error) {
      this.#log(error as Error);
    } finally {
      this.#isPolling = false;
    }
  }

  async #serve(path: string): Promise<void> {
    const request = await this.#read(path).catch((error: Error) => error);
    if (request === null || !(await claimRequest(path))) return;
    const reply =
      request instanceof Error ? this.#failed(null, request.message) : await this.#execute(request);
    await replaceFile(replyPathOf(path), Buffer.from(JSON.stringify(reply)));
  }

  /** Null if the request was withdrawn. Throws if it must not be executed. */
  async #read(path: string): Promise<RecoveryRequest | null> {
    const bytes = await readTrustedFile(path, RECOVERY_FILE_BYTES_MAX);
    if (bytes === null) return null;
    const request = decodeRequest(path, bytes, this.#parts.atRest);
    if (Math.abs(Date.now() - request.createdAtMs) > REQUEST_LIFETIME_MS) {
      throw recoveryRefused(`${path} was not written within the last ${REQUEST_LIFETIME_MS} ms`);
    }
    // Nothing but a salted hash may reach the Raft log.
    parseStoredPassword(request.passwordHash);
    return request;
  }

  async #execute(request: RecoveryRequest): Promise<RecoveryReply> {
    const { state, audit, logger } = this.#parts;
    const name = Buffer.from(request.name).toString("latin1");
    // A change during startup would prevent a new cluster from getting its initial users.
    const refusal = state.credentialsRefusal() ?? audit.refusal();
    if (refusal !== null) return this.#failed(name, refusal);
    const rules = ["reset", "on", `#${request.passwordHash}`, "~*", "&*", "+@all"];
    const reply = await new Promise<UsersOutcome>((resolve) => {
      state.propose({ kind: "set", name, rules }, null, resolve);
    });
    const outcome = committedOutcome(reply);
    if (!outcome.ok) return this.#failed(name, outcome.errorText);
    const { index, change } = outcome;
    const { before, after } = change?.changed[0] ?? {};
    audit.record(
      userRecovered(name, {
        position: { index },
        ...(before ? { before: before.describe() } : {}),
        ...(after ? { after: after.describe() } : {}),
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

  #log({ message }: Error): void {
    const passed = this.#failures.pass("poll", performance.now());
    if (passed === null) return;
    this.#parts.logger.warn(
      { reason: message, ...passed },
      "a file operation in the data directory failed; `ferrite user recover` may not work on " +
        "this node until the cause is fixed",
    );
  }
}
