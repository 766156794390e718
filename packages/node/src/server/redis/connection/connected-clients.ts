/** The registry of connected clients, and the operations that affect all of them. */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { connectionRevoked } from "../../../security/audit/events.ts";
import type { Connection } from "./connection.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import type { ConnectionLimits } from "../limits.ts";
import { SoftOutputLimit } from "../output/slow-readers.ts";
import {
  mayKeepSubscriptions,
  standingCommandsOf,
} from "../../../security/authorization/listening-rights.ts";

export type PartingLimits = Pick<ConnectionLimits, "lastCallMs" | "lastAnswersMs" | "partingMs">;

/** How often `end` checks whether clients have their replies. */
const END_POLL_INTERVAL_MS = 10;
const USER_ENDED = "its user was deleted, disabled or has expired";

export class ConnectedClients {
  readonly #host: ConnectionHost;
  readonly byId: Map<number, Connection> = new Map();
  readonly #softOutputLimit = new SoftOutputLimit();

  #servesReads = true;
  /** When a partition was detected or clients were last closed for it. Null if the node is not partitioned. */
  #cutOffSinceMs: number | null = null;

  constructor(host: ConnectionHost) {
    this.#host = host;
  }

  /** Excludes clients that have received their last reply. */
  *present(): Iterable<Connection> {
    for (const connection of this.byId.values()) if (!connection.hasParted) yield connection;
  }

  /**
   * Rechecks every client after a change of users. A client whose user was deleted or lost its rights is closed, after its pending replies
   * are sent.
   */
  review(): void {
    const users = this.#host.guard.users();
    this.#host.accounts.usersChanged();
    for (const connection of this.byId.values()) {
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

  /**
   * Only shard 0 deletes expired users, so a shard that cannot reach it would otherwise keep serving their
   * subscriptions.
   */
  #closeExpired(): void {
    const { guard, shards, replica } = this.#host;
    if (!shards.slots.isSecondary) return;
    const nowMs = replica.logicalNowMs();
    if (nowMs < guard.users().nextExpiryMs) return;
    for (const connection of this.present()) {
      const expiresAtMs = connection.access.user?.expiresAtMs ?? 0;
      if (expiresAtMs > 0 && expiresAtMs <= nowMs) this.#revoke(connection, USER_ENDED);
    }
  }

  /** Closes clients that are idle, exceed the soft output limit, or take too long to log in or to disconnect. */
  closeOverdue(): void {
    this.#host.admissionControl.runMaintenance();
    this.#closeExpired();
    const nowMs = this.#host.clock.nowMs();
    const idleMs = this.#host.config().idleTimeoutSeconds * 1000;
    for (const connection of this.byId.values()) {
      connection.lookAtReplies(nowMs);
      if (connection.closeDeadlineMs > 0 && nowMs >= connection.closeDeadlineMs) {
        connection.close(false);
      } else if (this.#softOutputLimit.isExceeded(connection, this.#host.config(), nowMs)) {
        const fields = { client: connection.id, bytes: connection.outputBufferBytes() };
        this.#host.logger.warn(fields, "closing client that does not read its replies");
        this.#host.pubsub.dropped(connection);
        connection.close(false);
      } else if (idleMs > 0 && connection.isIdleSince(nowMs - idleMs)) {
        this.#host.logger.debug({ client: connection.id }, "closing idle client");
        connection.close(false);
      }
    }
  }

  /**
   * To be called a few times a second. On a partitioned node, a client that sends a request gets an error. A silent one would never
   * notice: it would keep using its cache, or wait for messages and elements that go to other nodes.
   */
  checkPartition(isCutOff: boolean): void {
    const { writePath, tracking, clock } = this.#host;
    const servesReads = !isCutOff && writePath.readRefusal() === null;
    // Data that is too stale to be read here is also too stale for client caches.
    if (this.#servesReads && !servesReads) tracking.allChanged();
    this.#servesReads = servesReads;
    if (!isCutOff) return void (this.#cutOffSinceMs = null);
    const nowMs = clock.nowMs();
    const timeoutMs = this.#host.config().cutOffClientTimeoutMs;
    this.#cutOffSinceMs = Math.min(this.#cutOffSinceMs ?? nowMs, nowMs);
    if (timeoutMs === 0 || nowMs - this.#cutOffSinceMs < timeoutMs) return;
    // This repeats after every timeout, so that clients that reconnected to this node get another chance to reach a different one.
    this.#cutOffSinceMs = nowMs;
    this.#sendElsewhere();
  }

  /** Closes clients so that they fail over from this partitioned node. Pending writes get their replies first. */
  #sendElsewhere(): void {
    const leaving = [...this.present()].filter(({ isOverHttp }) => !isOverHttp);
    if (leaving.length === 0) return;
    this.#host.logger.warn(
      { clients: leaving.length },
      "closing clients so that they fail over: this node is partitioned from the quorum " +
        "(cut-off-client-timeout-ms)",
    );
    this.#host.tracking.redirects.abandon();
    for (const connection of leaving) {
      // Without a quorum, the blocking command cannot be withdrawn.
      if (connection.isBlocked) connection.close(false);
      else connection.leaveWhenAnswered();
    }
  }

  /**
   * For shutdown: closes each client between two replies, so that it notices before sending more, and finally closes the rest.
   * ConnectionLimits describes the phases.
   */
  async end(limits: PartingLimits): Promise<void> {
    const connections = this.byId;
    for (const connection of connections.values()) connection.leaveAfterReply();
    await this.#until(() => connections.size === 0, limits.lastCallMs);
    // If the event loop stalled, requests that arrived in time may still be unread.
    await nextReads();
    for (const connection of connections.values()) connection.leaveWhenAnswered();
    const isAnswered = (): boolean => !connections.values().some((each) => each.waitsForAnswers);
    await this.#until(isAnswered, limits.lastAnswersMs);
    await this.#until(() => connections.size === 0, limits.partingMs);
    for (const connection of connections.values()) connection.close(false);
  }

  async #until(isDone: () => boolean, timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!isDone() && performance.now() < deadlineMs) {
      await new Promise((resolve) => setTimeout(resolve, END_POLL_INTERVAL_MS));
    }
  }
}

/** Resolves after the event loop has polled for I/O. The first immediate may belong to an iteration that has already polled. */
async function nextReads(): Promise<void> {
  for (let turn = 0; turn < 2; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Returns the reason to close a connection after a change of users, or null. */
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
