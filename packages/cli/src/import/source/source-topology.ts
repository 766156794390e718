/** Finds the primaries of the source: one server, those of a Redis Cluster, or the one that Sentinel names. */
import type { HostPort } from "@ferrite/node/config";
import { formatHostPort } from "@ferrite/node/config";
import { ALL_SLOTS, formatSlots, joinSlots } from "@ferrite/node/slots";
import {
  collect,
  hasPassword,
  parseLocation,
  type ConnectionFlags,
  type NodeLocation,
} from "../../connection/connection-options.ts";
import type { NodeSession, Requester } from "../../connection/node-session.ts";
import { BYTES, openSession, type Credentials } from "../../connection/operator-login.ts";
import { readFields, RespError, type BulkEncoding } from "../../connection/resp-value.ts";
import { CliError, unreachable, badArgument } from "../../errors.ts";
import { inTurns } from "../../stop-signal.ts";
import type { World } from "../../world.ts";
import {
  accepted,
  readInfo,
  type Address,
  type Primary,
  type Sessions,
  type Topology,
} from "../sessions.ts";
import type { Command } from "commander";

/** The options that select the source Redis. They are the cluster's options with the prefix `from-`. */
export interface SourceFlags {
  readonly from?: string;
  readonly fromPasswordFile?: string;
  readonly fromCacert?: string;
  readonly fromCert?: string;
  readonly fromKey?: string;
  readonly fromSentinel?: readonly string[];
  readonly fromSentinelPasswordFile?: string;
  readonly fromAddress?: readonly string[];
}

type ServerFlags = ConnectionFlags & { readonly port: number };

export interface SourceLocation {
  /** With Sentinels, the host is the name under which they monitor the primary. */
  readonly server: ServerFlags;
  readonly sentinels: readonly ServerFlags[];
  /** The database in the URL. */
  readonly database: number | null;
  /** For announced addresses, those that reach the same servers. Without a port, they stand for all ports of a host. */
  readonly addresses: readonly (readonly [announced: NodeLocation, reachable: NodeLocation])[];
}

export const SOURCE_CREDENTIALS: Credentials = {
  variables: ["FERRITE_FROM_PASSWORD"],
  option: "--from-password-file",
};

export const SENTINEL_CREDENTIALS: Credentials = {
  variables: ["FERRITE_FROM_SENTINEL_PASSWORD"],
  option: "--from-sentinel-password-file",
};

const REDIS_PORT = 6379;
const SENTINEL_PORT = 26_379;

export function withSource(command: Command): Command {
  return command
    .option(
      "--from <url>",
      "a running Redis or any node of a Redis Cluster: redis://[user@]host[:port][/database], or rediss:// for TLS",
    )
    .option(
      "--from-password-file <file>",
      "file with the source's password (default: FERRITE_FROM_PASSWORD, or a prompt)",
    )
    .option("--from-cacert <file>", "the CA certificate that signed the source's certificate")
    .option("--from-cert <file>", "the client certificate for the source")
    .option("--from-key <file>", "the private key of that certificate")
    .option(
      "--from-sentinel <url>",
      "a Sentinel to ask for the primary, whose name is the host in --from; can be repeated",
      collect,
    )
    .option(
      "--from-sentinel-password-file <file>",
      "file with the Sentinels' password (default: FERRITE_FROM_SENTINEL_PASSWORD, or a prompt)",
    )
    .option(
      "--from-address <announced=reachable>",
      "behind NAT: the host[:port] to use for one that the source announces; can be repeated",
      collect,
    );
}

/** @throws CliError badArgument */
export function sourceLocation(
  url: string,
  flags: SourceFlags & Pick<ConnectionFlags, "timeout">,
): SourceLocation {
  const { fromCacert, fromCert, fromKey, timeout } = flags;
  const [, base = url, database] = /^(rediss?:\/\/[^/]*)\/(\d{1,9})$/.exec(url) ?? [];
  const server = readLocation("--from", base, SOURCE_CREDENTIALS);
  const addresses = (flags.fromAddress ?? []).map((pair) => {
    const [announced, reachable, ...rest] = pair.split("=");
    if (!announced || !reachable || rest.length > 0)
      throw badArgument("--from-address must be announced-host[:port]=reachable-host[:port]");
    const read = (text: string) => readLocation("--from-address", text, SOURCE_CREDENTIALS);
    return [read(announced), read(reachable)] as const;
  });
  const sentinels = (flags.fromSentinel ?? []).map((each) =>
    readLocation("--from-sentinel", each, SENTINEL_CREDENTIALS),
  );
  const files = { cacert: fromCacert, cert: fromCert, key: fromKey };
  // The files imply TLS, unless the URLs say which of the servers use it.
  const hasTlsUrl = [server, ...sentinels].some(({ tls }) => tls);
  const flagsOf = (
    { host, port, user, tls }: NodeLocation,
    defaultPort: number,
    passwordFile: string | undefined,
  ): ServerFlags => ({
    host,
    port: port ?? defaultPort,
    tls,
    timeout,
    json: false,
    user: user === null || user === "" ? undefined : user,
    loginPasswordFile: passwordFile,
    ...(tls || !hasTlsUrl ? files : {}),
  });
  return {
    server: flagsOf(server, REDIS_PORT, flags.fromPasswordFile),
    sentinels: sentinels.map((one) => flagsOf(one, SENTINEL_PORT, flags.fromSentinelPasswordFile)),
    database: database === undefined ? null : Number(database),
    addresses,
  };
}

function readLocation(name: string, url: string, { variables, option }: Credentials): NodeLocation {
  if (hasPassword(url)) {
    const where = `supply it in ${variables[0]} or with ${option}`;
    throw badArgument(`a password in a URL is visible to all users of this machine: ${where}`);
  }
  try {
    return parseLocation(url);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw badArgument(`${name} ${url}: ${(error as Error).message}`);
  }
}

export type Source = Sessions<SourceTopology>;

/** Redis has 16 databases by default. */
const DATABASES_COUNTED_MAX = 1024;

type SlotsNode = readonly [host: string | null, port: number, id: string];
type SlotsEntry = readonly [first: number, last: number, ...nodes: SlotsNode[]];

export class SourceTopology implements Topology {
  kind: "server" | "cluster" | "sentinel" = "server";
  /** In the order of their slots. */
  primaries: readonly Primary[];
  /** Sentinel starts a failover if the primary does not reply for this long. */
  downAfterMs: number = Infinity;
  readonly #world: World;
  readonly #location: SourceLocation;
  /** The cluster nodes or Sentinels that can be asked. The first is the one that replied last. */
  #informants: readonly ConnectionFlags[];
  #session: NodeSession | null = null;
  readonly #inTurn = inTurns();
  #isClosed = false;

  private constructor(world: World, location: SourceLocation) {
    this.#world = world;
    this.#location = location;
    this.primaries = [{ host: location.server.host, port: location.server.port, slots: ALL_SLOTS }];
    this.#informants = location.sentinels;
  }

  /** The caller must close the result. @throws CliError */
  static async find(world: World, location: SourceLocation): Promise<SourceTopology> {
    const topology = new SourceTopology(world, location);
    if (location.sentinels.length > 0) {
      topology.kind = "sentinel";
      await topology.refresh();
    }
    try {
      const mode = await topology.#readMode();
      if (mode === "cluster") {
        topology.kind = "cluster";
        topology.#informants = [location.server];
        await topology.refresh();
      }
      return topology;
    } catch (error) {
      topology.close();
      throw error;
    }
  }

  /** Changes with every failover and every moved slot. */
  get layout(): string {
    return this.primaries.map((one) => `${formatHostPort(one)} ${formatSlots(one.slots)}`).join();
  }

  nameOf(address: Address | undefined): string {
    const single = address ?? (this.kind === "server" ? this.primaries[0] : null);
    return single === null ? "the source" : formatHostPort(single);
  }

  locate({ host, port }: HostPort): HostPort {
    const own = this.#location.addresses.filter(([announced]) => announced.host === host);
    const [, reachable] =
      own.find(([one]) => one.port === port) ?? own.find(([one]) => one.port === null) ?? [];
    return { host: reachable?.host ?? host, port: reachable?.port ?? port };
  }

  /** Some services, such as ElastiCache Serverless, list no databases in INFO, so each one is asked for its size. */
  async countKeys(): Promise<ReadonlyMap<number, number>> {
    const sizes = new Map<number, number>();
    for (const primary of this.primaries) {
      using server = await this.connect(primary);
      for (let database = 0; database < DATABASES_COUNTED_MAX; database++) {
        const keys = Number(await server.askOne("DBSIZE"));
        if (keys > 0) sizes.set(database, (sizes.get(database) ?? 0) + keys);
        const [selected] = await server.ask([["SELECT", String(database + 1)]]);
        if (selected instanceof RespError) break;
      }
    }
    return sizes;
  }

  async connect(address: Address, encoding: BulkEncoding = "latin1"): Promise<NodeSession> {
    this.#requireOpen();
    const sessionOptions = { ...BYTES, encoding, credentials: SOURCE_CREDENTIALS };
    return openSession(this.#world, this.#flagsOf(address), sessionOptions);
  }

  /** @throws CliError "unreachable" if no node or Sentinel can name them now */
  refresh(): Promise<void> {
    return this.#inTurn(() => this.#askInformants());
  }

  /** Closes the connection to the informant. The next refresh opens a new one. */
  disconnect(): void {
    this.#session?.close();
    this.#session = null;
  }

  close(): void {
    this.#isClosed = true;
    this.disconnect();
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new CliError("interrupted", "the import has ended");
  }

  /** Nodes announce IP addresses, so a certificate may also cover the host in `--from`. */
  #flagsOf({ host, port }: Address): ConnectionFlags {
    const { server } = this.#location;
    return { ...server, host, port, memberName: server.host };
  }

  async #readMode(): Promise<string | undefined> {
    using session = await this.connect(this.primaries[0]);
    const facts = await readInfo(session, "server");
    const mode = facts.get("redis_mode") ?? facts.get("server_mode");
    if (mode !== "sentinel") return mode;
    const fix = "pass it with --from-sentinel, and the name of its primary with --from";
    throw badArgument(`${session.where} is a Sentinel: ${fix}`);
  }

  async #askInformants(): Promise<void> {
    if (this.kind === "server") return;
    const isSentinel = this.kind === "sentinel";
    const credentials = isSentinel ? SENTINEL_CREDENTIALS : SOURCE_CREDENTIALS;
    // The first informant is tried again at the end, because its open session may merely have been closed.
    for (let left = this.#informants.length + (this.#session === null ? 0 : 1); ; left--) {
      const [flags, ...others] = this.#informants;
      try {
        this.#requireOpen();
        this.#session ??= await openSession(this.#world, flags, { credentials });
        this.#requireOpen();
        if (isSentinel) return await this.#askSentinel(this.#session);
        return await this.#askCluster(this.#session, flags);
      } catch (error) {
        this.disconnect();
        this.#informants = [...others, flags];
        unreachable(error);
        if (left <= 1) throw error;
      }
    }
  }

  async #askSentinel(session: Requester): Promise<void> {
    const name = this.#location.server.host;
    const [address, facts] = await session.ask([
      ["SENTINEL", "GET-MASTER-ADDR-BY-NAME", name],
      ["SENTINEL", "MASTER", name],
    ]);
    if (address === null) {
      throw badArgument(`${session.where} monitors no primary named ${name}`);
    }
    const [host, port] = accepted(session, "SENTINEL", address) as readonly string[];
    const fields = readFields(accepted(session, "SENTINEL MASTER", facts));
    this.primaries = [{ ...this.locate({ host, port: Number(port) }), slots: ALL_SLOTS }];
    this.downAfterMs = fields?.number("down-after-milliseconds") ?? Infinity;
  }

  async #askCluster(session: Requester, asked: ConnectionFlags): Promise<void> {
    const [state, reply] = await session.ask([
      ["CLUSTER", "INFO"],
      ["CLUSTER", "SLOTS"],
    ]);
    // A node that is isolated from the majority does not learn of failovers.
    if (!(accepted(session, "CLUSTER INFO", state) as string).includes("cluster_state:ok")) {
      throw new CliError("unreachable", `${session.where}: the source cluster is down`);
    }
    const primaries = new Map<string, Primary>();
    const nodes = new Map([[`${asked.host} ${asked.port}`, asked]]);
    const entries = accepted(session, "CLUSTER SLOTS", reply) as readonly SlotsEntry[];
    for (const [first, last, ...owners] of entries.toSorted((one, other) => one[0] - other[0])) {
      for (const [at, [given, announcedPort, id]] of owners.entries()) {
        // An empty host means that of the node that was asked.
        const announcedHost = given === null || given === "" ? asked.host : given;
        const { host, port } = this.locate({ host: announcedHost, port: announcedPort });
        nodes.set(`${host} ${port}`, this.#flagsOf({ host, port }));
        if (at > 0) continue;
        const slots = joinSlots(primaries.get(id)?.slots ?? [], [[first, last]]);
        primaries.set(id, { host, port, id, slots });
      }
    }
    if (primaries.size === 0) throw new CliError("refused", `${session.where}: no node has slots`);
    this.primaries = [...primaries.values()];
    this.#informants = [...nodes.values()];
  }
}

/** Rewrites the advice in an error about the source to name the `--from-*` options. Null addresses match any error. */
export function withSourceOptions(error: unknown, addresses: readonly string[] | null): unknown {
  if (!(error instanceof CliError)) return error;
  if (addresses?.some((address) => error.message.startsWith(`${address}: `)) === false)
    return error;
  const message = error.message.replaceAll(/--(?=cacert|cert|key)/g, "--from-");
  // Wrapping hides the original cause, whose advice about a missing node does not apply to the source.
  return new CliError(error.code, message, { cause: error });
}
