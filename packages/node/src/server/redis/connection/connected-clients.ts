/** Everybody who is connected, and what is done about all of them at once. */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { connectionRevoked } from "../../../security/audit/events.ts";
import type { Connection } from "./connection.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import type { ConnectionLimits } from "../limits.ts";
import { SoftOutputLimit } from "../output/soft-output-limit.ts";
import {
  mayKeepSubscriptions,
  standingCommandsOf,
} from "../../../security/authorization/listening-rights.ts";

export type PartingLimits = Pick<ConnectionLimits, "lastCallMs" | "lastAnswersMs" | "partingMs">;

/** How often `end` looks whether clients have their answers. */
const END_POLL_INTERVAL_MS = 10;
const USER_ENDED = "its user was deleted, disabled or has expired";

export class ConnectedClients {
  readonly #host: ConnectionHost;
  readonly #byId = new Map<number, Connection>();
  readonly #softOutputLimit = new SoftOutputLimit();

  constructor(host: ConnectionHost) {
    this.#host = host;
  }

  get byId(): ReadonlyMap<number, Connection> {
    return this.#byId;
  }

  /** Without those who have had their last answer. */
  *present(): Iterable<Connection> {
    for (const connection of this.#byId.values()) if (!connection.hasParted) yield connection;
  }

  get count(): number {
    return this.#byId.size;
  }

  countOverTls(): number {
    let count = 0;
    for (const connection of this.#byId.values()) if (connection.tls !== null) count++;
    return count;
  }

  add(connection: Connection): void {
    this.#byId.set(connection.id, connection);
    this.#host.admissionControl.entered(connection);
  }

  remove(id: number): void {
    this.#byId.delete(id);
    this.#host.admissionControl.left(id);
  }

  /**
   * The users have changed: every client is looked at anew. Who is not there any more, or may not be used, is closed,
   * with what was already answered sent first (S09).
   */
  review(): void {
    const users = this.#host.guard.users();
    for (const connection of this.#byId.values()) {
      connection.usersChanged(users);
      this.#host.admissionControl.review(connection);
      const reason = whyClosed(connection);
      if (reason !== null) this.#revoke(connection, reason);
    }
  }

  #revoke(connection: Connection, reason: string): void {
    this.#host.audit.record(connectionRevoked(auditClient(connection), reason));
    connection.close(true);
  }

  /** Only the first shard deletes expired users, so an isolated shard would keep serving their subscriptions. */
  #closeExpired(): void {
    const { guard, view } = this.#host;
    if (!view.shards.slots.isSecondary) return;
    const nowMs = view.replica.logicalNowMs();
    if (nowMs < guard.users().nextExpiryMs) return;
    for (const connection of this.present()) {
      const expiresAtMs = connection.access.user?.expiresAtMs ?? 0;
      if (expiresAtMs > 0 && expiresAtMs <= nowMs) this.#revoke(connection, USER_ENDED);
    }
  }

  /** Closes who is idle, leaves too many replies waiting, or takes too long to log in or to go. */
  closeOverdue(): void {
    this.#host.admissionControl.runMaintenance();
    this.#closeExpired();
    const nowMs = this.#host.clock.nowMs();
    const idleMs = this.#host.config().idleTimeoutSeconds * 1000;
    for (const connection of this.#byId.values()) {
      connection.lookAtReplies(nowMs);
      if (connection.closeDeadlineMs > 0 && nowMs >= connection.closeDeadlineMs) {
        connection.close(false);
      } else if (this.#softOutputLimit.isExceeded(connection, this.#host.config(), nowMs)) {
        const fields = { client: connection.id, bytes: connection.outputBufferBytes() };
        this.#host.logger.warn(fields, "closing client that does not read its replies");
        this.#host.view.pubsub.dropped(connection);
        connection.close(false);
      } else if (idleMs > 0 && connection.isIdleSince(nowMs - idleMs)) {
        this.#host.logger.debug({ client: connection.id }, "closing idle client");
        connection.close(false);
      }
    }
  }

  /** This node serves nobody. Who waits for the outcome of a write hears it first. */
  sendElsewhere(): void {
    const leaving = [...this.present()].filter(({ isOverHttp }) => !isOverHttp);
    if (leaving.length === 0) return;
    this.#host.logger.warn(
      { clients: leaving.length },
      "closing clients so that they fail over: this node is partitioned from the quorum " +
        "(cut-off-client-timeout-ms)",
    );
    for (const connection of leaving) {
      // There is no majority that could withdraw it.
      if (connection.isBlocked) connection.close(false);
      else connection.leaveWhenAnswered();
    }
  }

  /**
   * The server ends. Everybody is sent away between two replies, at a moment when a client notices before it asks for more;
   * then whoever is left (see ConnectionLimits).
   */
  async end(limits: PartingLimits): Promise<void> {
    const connections = this.#byId;
    for (const connection of connections.values()) connection.leaveAfterReply();
    await this.#until(() => connections.size === 0, limits.lastCallMs);
    // A node that stood still meanwhile has not read what came in time.
    await nextReads();
    for (const connection of connections.values()) connection.leaveWhenAnswered();
    await this.#until(() => !this.#anyWaitsForAnswers(), limits.lastAnswersMs);
    await this.#until(() => connections.size === 0, limits.partingMs);
    for (const connection of connections.values()) connection.close(false);
  }

  async #until(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!isDone() && performance.now() < deadlineMs) {
      await new Promise((resolve) => setTimeout(resolve, END_POLL_INTERVAL_MS));
    }
  }

  #anyWaitsForAnswers(): boolean {
    for (const connection of this.#byId.values()) {
      if (connection.waitsForAnswers) return true;
    }
    return false;
  }
}

/** Fulfilled when the event loop has read what is there now. The first immediate may belong to the turn that reads already. */
async function nextReads(): Promise<void> {
  for (let turn = 0; turn < 2; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** After a change of users; null: it may stay. */
function whyClosed(connection: Connection): string | null {
  const { access, subscriptions, host } = connection;
  if (access.isRevoked) return USER_ENDED;
  const { user } = access;
  if (user === null) {
    return connection.isSentUnasked
      ? "it is subscribed or blocked without a login, which is now required"
      : null;
  }
  const denied = standingCommandsOf(connection).find((name) => !host.guard.allows(user, name));
  if (denied !== undefined) return `its user may not run ${denied} any more`;
  return subscriptions === null || mayKeepSubscriptions(user, subscriptions)
    ? null
    : "its user may no longer access a channel that it has subscribed to";
}
