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
import {
  permissionFor,
  sentinelTable,
  LeaderWatch,
  Topology,
  type SentinelPortOf,
  type SentinelRecord,
} from "./commands.ts";
import type { SubscriptionKind } from "../../../engine/commands/views/pubsub-view.ts";
import type { ClientView, SentinelPort } from "../../../security/client/client-view.ts";
import type { MemberView } from "../../../cluster/replica/replica-view.ts";
import { Deliveries, Subscriptions } from "../../pubsub/subscriptions.ts";

/** One Sentinel port with its subscribers. Its channels are separate from the data ports', so no client can forge an event. */
class SentinelEndpoint extends Topology implements SentinelPort {
  readonly #subscriptions = new Subscriptions();
  // Events need no check for stale ACLs here, because the caller postpones `announce` while the ACL state is stale.
  readonly #deliveries = new Deliveries(this.#subscriptions, {
    knowsUsers: () => true,
    withheld: () => undefined,
  });
  #announcedAddress = "? 0";
  /** The last announced flags of each replica and Sentinel, by its description. */
  #announcedFlags = new Map<string, unknown>();

  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#subscriptions.add(client, kind, name);
  }

  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#subscriptions.remove(client, kind, name);
  }

  forget(client: ClientView): void {
    this.#subscriptions.removeAll(client);
  }

  /** Publishes what has changed since the last call. */
  announce(master: MemberView): void {
    const { ip, port } = this.addressOf(master);
    const address = `${ip} ${port}`;
    if (address !== this.#announcedAddress) {
      this.#publish("+switch-master", `${this.masterName} ${this.#announcedAddress} ${address}`);
      this.#announcedAddress = address;
    }
    const before = this.#announcedFlags;
    this.#announcedFlags = new Map();
    const compare = (role: string, record: SentinelRecord): void => {
      // It includes the master, so every replica is new after a switch. node-redis relies on that `+slave`.
      const text = `${role} ${record["name"]} ${record["ip"]} ${record["port"]} @ ${this.masterName} ${address}`;
      const { flags } = record;
      this.#announcedFlags.set(text, flags);
      if (!before.has(text)) this.#publish(`+${role}`, text);
      if (flags !== (before.get(text) ?? role))
        this.#publish(flags === role ? "-sdown" : "+sdown", text);
    };
    for (const record of this.replicas()) compare("slave", record);
    for (const record of this.sentinels()) compare("sentinel", record);
  }

  #publish(channel: string, message: string): void {
    this.#deliveries.deliver({
      isShard: false,
      channel: Buffer.from(channel),
      message: Buffer.from(message),
    });
  }
}

/** Every Redis Sentinel subscribes to this channel on the servers that it monitors. */
const MONITOR_CHANNEL = "__sentinel__:hello";
const MONITOR_WARNING_INTERVAL_MS = 600_000;

/** What the Sentinel ports need of the server. */
interface SentinelHost extends ServerView {
  readonly table: CommandTable;
  readonly guard: AccessControl;
  readonly logger: ServerLogger;
  config(): NodeConfig;
}

export class Sentinel {
  readonly table: CommandTable;
  readonly #server: SentinelHost;
  readonly #closeClients: () => void;
  readonly #leader: LeaderWatch;
  /** By port; empty when the node has no Sentinel port. */
  readonly #endpoints = new Map<number, SentinelEndpoint>();
  readonly #warnings = new LogLimiter(MONITOR_WARNING_INTERVAL_MS);
  #announcedLeader: NodeId | null = null;

  constructor(server: SentinelHost, portOf: SentinelPortOf, closeClients: () => void) {
    const config = server.config();
    this.#server = server;
    this.#closeClients = closeClients;
    const leader = new LeaderWatch(server.replica, config.electionTimeoutMs);
    this.#leader = leader;
    for (const port of [config.sentinelPort, config.sentinelTlsPort]) {
      if (port === null) continue;
      const isTls = port === config.sentinelTlsPort;
      this.#endpoints.set(port, new SentinelEndpoint({ server, config, leader, portOf }, isTls));
    }
    this.table = sentinelTable(server.table, ({ client }) => this.endpointAt(client.localAddress)!);
  }

  /** Null if the address is not a Sentinel port. */
  endpointAt(localAddress: string): SentinelEndpoint | null {
    return this.#endpoints.get(splitAddress(localAddress).port) ?? null;
  }

  /** How many Redis Sentinel processes monitor this node. */
  get externalMonitors(): number {
    return this.#server.pubsub.counts("channel", [MONITOR_CHANNEL])[0];
  }

  /** The command whose ACL rules apply to a command of `table`. */
  authorizedAs(command: CommandSpec): CommandSpec {
    return this.#server.table.own.byName(permissionFor(command))!;
  }

  /** AccessControl.refusal for a client of a Sentinel port. */
  refusal(command: CommandSpec, argv: Argv, client: AccessSubject): string | null {
    const { guard } = this.#server;
    const isLogin = command.name === "auth" || (command.name === "hello" && argv.count > 2);
    const isUnavailable = isLogin
      ? guard.credentialsRefusal() !== null
      : command.name === "ping" && this.#server.readinessRefusal() !== null;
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
    if (this.#server.replica.leaderId() !== this.#announcedLeader) this.#update(0);
  }

  runMaintenance(intervalMs: number): void {
    if (this.#endpoints.size > 0) this.#update(intervalMs);
    const sentinels = this.externalMonitors;
    if (sentinels === 0 || this.#warnings.pass("", this.#server.nowMs()) === null) return;
    this.#server.logger.warn(
      { sentinels },
      "a Redis Sentinel monitors this node but cannot fail it over; set sentinel-port on every " +
        "node and point clients at those ports instead",
    );
  }

  #update(elapsedMs: number): void {
    const { guard, logger } = this.#server;
    if (this.#leader.advance(elapsedMs)) {
      logger.warn(
        { clients: this.#server.clientCount },
        "this node has lost the quorum; closing clients so that they ask another Sentinel port for the master",
      );
      this.#closeClients();
    }
    const master = guard.credentialsRefusal() === null ? this.#leader.master() : undefined;
    this.#announcedLeader = master?.id ?? null;
    if (master !== undefined && !this.#server.shards.isSharded)
      for (const endpoint of this.#endpoints.values()) endpoint.announce(master);
  }
}
