/** The Sentinel ports of a node: a view of Raft's leadership for clients that fail over through Redis Sentinel. */
import type { NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import type { CommandSpec } from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { ServerView } from "../../commands/server-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type {
  AccessControl,
  AccessSubject,
} from "../../../security/authorization/access-control.ts";
import { permissionFor, sentinelTable } from "./commands.ts";
import { SentinelEndpoint } from "./endpoint.ts";
import { LeaderWatch } from "./leader-watch.ts";
import type { SentinelPortOf } from "./topology.ts";

/** Every Redis Sentinel subscribes to this channel on the servers that it monitors. */
const MONITOR_CHANNEL = "__sentinel__:hello";
const MONITOR_WARNING_INTERVAL_MS = 600_000;

export interface SentinelParts {
  readonly server: ServerView;
  readonly config: NodeConfig;
  readonly dataTable: CommandTable;
  readonly guard: AccessControl;
  readonly logger: ServerLogger;
  readonly portOf: SentinelPortOf;
  closeClients(): void;
}

export class Sentinel {
  readonly table: CommandTable;
  readonly #parts: SentinelParts;
  readonly #leader: LeaderWatch;
  /** By port; empty when the node has no Sentinel port. */
  readonly #endpoints = new Map<number, SentinelEndpoint>();
  readonly #warnings = new LogLimiter(MONITOR_WARNING_INTERVAL_MS);
  #announcedLeader: NodeId | null = null;

  constructor(parts: SentinelParts) {
    const { server, config, dataTable } = parts;
    this.#parts = parts;
    const leader = new LeaderWatch(server.replica, config.electionTimeoutMs);
    this.#leader = leader;
    for (const port of [config.sentinelPort, config.sentinelTlsPort]) {
      if (port === null) continue;
      this.#endpoints.set(
        port,
        new SentinelEndpoint({ ...parts, leader }, port === config.sentinelTlsPort),
      );
    }
    this.table = sentinelTable(dataTable, ({ client }) => this.endpointAt(client.localAddress)!);
  }

  /** Null if the address is not a Sentinel port. */
  endpointAt(localAddress: string): SentinelEndpoint | null {
    return this.#endpoints.get(splitAddress(localAddress).port) ?? null;
  }

  /** How many Redis Sentinel processes monitor this node. */
  get externalMonitors(): number {
    return this.#parts.server.pubsub.counts("channel", [MONITOR_CHANNEL])[0];
  }

  /** The command whose ACL rules apply to a command of `table`. */
  authorizedAs(command: CommandSpec): CommandSpec {
    return this.#parts.dataTable.own.byName(permissionFor(command))!;
  }

  /** AccessControl.refusal for a client of a Sentinel port. */
  refusal(command: CommandSpec, argv: Argv, client: AccessSubject): string | null {
    const { guard, server } = this.#parts;
    const isLogin = command.name === "auth" || (command.name === "hello" && argv.count > 2);
    const isUnavailable = isLogin
      ? guard.credentialsRefusal() !== null
      : command.name === "ping" && server.readinessRefusal() !== null;
    if (!isUnavailable) return guard.refusal(this.authorizedAs(command), argv, client);
    // redis-py asks the next Sentinel after a lost connection, but gives up after an error reply.
    client.close(false);
    return "NOQUORUM this node cannot serve clients; ask another node";
  }

  /**
   * Whether a request closes its connection instead of running. redis-py reconnects to its old master without asking a Sentinel,
   * and a Celery worker exits on CLUSTERDOWN. Administration and `local` reads remain possible.
   */
  disconnects(command: CommandSpec, client: AccessSubject): boolean {
    if (!this.#leader.hasLostQuorum || client.sentinel !== null) return false;
    if (command.kind === "edge") return command.categories.includes("pubsub");
    return command.kind === "write" || client.consistency !== "local";
  }

  /** Called after every pass of the replica's loop, so that clients learn of a new leader at once. */
  checkLeader(): void {
    if (this.#endpoints.size === 0) return;
    if (this.#parts.server.replica.leaderId() !== this.#announcedLeader) this.#update(0);
  }

  runMaintenance(intervalMs: number): void {
    const { server, logger } = this.#parts;
    if (this.#endpoints.size > 0) this.#update(intervalMs);
    const sentinels = this.externalMonitors;
    if (sentinels === 0 || this.#warnings.pass("", server.nowMs()) === null) return;
    logger.warn(
      { sentinels },
      "a Redis Sentinel monitors this node but cannot fail it over; set sentinel-port on every " +
        "node and point clients at those ports instead",
    );
  }

  #update(elapsedMs: number): void {
    const { guard, logger } = this.#parts;
    if (this.#leader.advance(elapsedMs)) {
      logger.warn(
        { clients: this.#parts.server.clientCount },
        "this node has lost the quorum; closing clients so that they ask another Sentinel port for the master",
      );
      this.#parts.closeClients();
    }
    const master = guard.credentialsRefusal() === null ? this.#leader.master() : undefined;
    this.#announcedLeader = master?.id ?? null;
    if (master !== undefined && !this.#parts.server.shards.isSharded)
      for (const endpoint of this.#endpoints.values()) endpoint.announce(master);
  }
}
