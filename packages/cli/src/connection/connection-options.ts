/** The options that select a node, a login and TLS. They have the names of `redis-cli` where it has an equivalent. */
import { InvalidArgumentError, type Command } from "commander";
import type { World } from "../world.ts";
import type { TlsContext } from "./tls-context.ts";
import { parseHostPort, type HostPort } from "@ferrite/node/config";
import { badArgument } from "../errors.ts";
import { GLOB_BYTES_MAX } from "@ferrite/acl";

/** The TLS options of connections to a node, named as in `redis-cli`. */
export interface TlsFlags {
  readonly tls?: boolean | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly keyPassphraseFile?: string | undefined;
  readonly insecure?: boolean | undefined;
  readonly sni?: string | undefined;
}

/** The TLS flags with their files loaded. */
export interface TlsSettings {
  readonly context: TlsContext;
  /** Whether the node's certificate is checked. */
  readonly verify: boolean;
  /** The name that the node's certificate must cover instead of the host, or null. */
  readonly serverName: string | null;
}

const TLS_NOTES = `
Any TLS option implies --tls. The node's certificate must be signed by --cacert (by default, a public CA) and must cover
the host or the --sni name. Use --cert and --key to present a client certificate. If the node maps that certificate to
a user, no password is needed.`;

export function withTls(command: Command): Command {
  return command
    .option("--tls", "connect with TLS; --port is then the node's tls-port")
    .option("--cacert <file>", "the CA certificate that signed the node certificates")
    .option("--cert <file>", "the client certificate")
    .option("--key <file>", "the private key of the client certificate")
    .option(
      "--key-passphrase-file <file>",
      "file with the passphrase of that key; - is standard input",
    )
    .option("--sni <name>", "the name in the node's certificate, if different from --host")
    .option("--insecure", "do not check the node's certificate")
    .addHelpText("after", TLS_NOTES);
}

/** Whether any flag implies TLS. */
export function wantsTls(flags: TlsFlags): boolean {
  const { tls, cacert, cert, key, keyPassphraseFile, insecure, sni } = flags;
  const given = [cacert, cert, key, keyPassphraseFile, sni].some((value) => value !== undefined);
  return tls === true || insecure === true || given;
}

/** Returns null without TLS. @throws CliError badArgument for unreadable or mismatched files */
export async function readTls(world: World, flags: TlsFlags): Promise<TlsSettings | null> {
  if (!wantsTls(flags)) return null;
  const { cacert, cert, key, keyPassphraseFile, insecure = false, sni } = flags;
  if ((cert === undefined) !== (key === undefined)) {
    throw badArgument("--cert and --key must be used together");
  }
  if (keyPassphraseFile !== undefined && key === undefined) {
    throw badArgument("--key-passphrase-file needs --key");
  }
  if (insecure && cacert !== undefined) {
    throw badArgument("--insecure disables verification and cannot be combined with --cacert");
  }
  if (insecure) warnInsecure(world);
  const { readContext } = await import("./tls-context.ts");
  return {
    context: await readContext(world, { cacert, cert, key, keyPassphraseFile }),
    verify: !insecure,
    serverName: sni ?? null,
  };
}

const warned = new WeakSet<World["environment"]>();

/** Warns once per run, however many nodes are contacted. */
function warnInsecure(world: World): void {
  if (warned.has(world.environment)) return;
  warned.add(world.environment);
  world.complain(
    "ferrite: WARNING: --insecure: the server is not verified; an impostor could read the " +
      "password and all data",
  );
}

/**
 * Each member announces one address: its plaintext port, or its TLS port if only that is open on `node-address`. With TLS,
 * this assumes that every member's TLS port has the same offset from the announced port as on the first node. Returns
 * null if `announced` is not an address.
 */
export function memberAddress(
  announced: string,
  first: { readonly port: number; readonly announced: string; readonly tls: boolean },
): HostPort | null {
  const address = parseHostPort(announced);
  const own = parseHostPort(first.announced);
  if (address === null || own === null || !first.tls) return address;
  const port = address.port + first.port - own.port;
  return port >= 1 && port <= 65_535 ? { host: address.host, port } : address;
}

interface AnnouncedMember {
  readonly name: string;
  readonly clientAddress: string;
  readonly tlsAddress?: string | null;
}

/** Whether the member announces the same address to TLS clients. Behind NAT, that may still be its plaintext port. */
export function mayAnnounceTls({ clientAddress, tlsAddress }: AnnouncedMember): boolean {
  return clientAddress === tlsAddress;
}

/** The flags with which the first node was reached, changed to reach another member. */
export function memberFlags(
  member: AnnouncedMember,
  first: ResolvedFlags & { readonly announced: string },
): ConnectionFlags {
  // `--sni` applies only to the node that was contacted first.
  const { unixsocket: _socket, sni: _sni, announced: _announced, ...rest } = first;
  // A member without an address gets port 0, so that it is reported as unreachable.
  const { host, port } = memberAddress(member.clientAddress, first) ?? { host: "0.0.0.0", port: 0 };
  return { ...rest, host, port, memberName: member.name, mayNeedTls: mayAnnounceTls(member) };
}

/** An IPv6 address needs brackets to be followed by a port. */
const HOST_PORT = /^([^:]+|\[[^\]]+\]):(\d{1,5})$/;

const PORT_MAX = 65_535;

export interface NodeLocation {
  readonly host: string;
  /** Null if no port was given. */
  readonly port: number | null;
  readonly user: string | null;
  readonly tls: boolean;
}

/**
 * Parses `host`, `host:port`, `redis://[user@]host[:port]` or, for TLS, `rediss://[user@]host[:port]`.
 * @throws InvalidArgumentError for another scheme or a path; CliError for a password, which other users could see
 */
export function parseLocation(text: string): NodeLocation {
  // Not an InvalidArgumentError, because Commander would print the whole argument.
  if (hasPassword(text)) {
    throw badArgument(
      "a password in a URL is visible to all users of this machine: supply it in " +
        "FERRITE_PASSWORD, REDISCLI_AUTH or a file",
    );
  }
  if (!text.includes("://")) {
    const [, host = text, port = null] = HOST_PORT.exec(text) ?? [];
    if (Number(port) > PORT_MAX) throw new InvalidArgumentError(`A port is at most ${PORT_MAX}.`);
    return {
      host: withoutBrackets(host),
      port: port === null ? null : Number(port),
      user: null,
      tls: false,
    };
  }
  if (!URL.canParse(text)) throw new InvalidArgumentError("It is not a URL.");
  const url = new URL(text);
  if (url.protocol !== "redis:" && url.protocol !== "rediss:") {
    throw new InvalidArgumentError("A URL begins with redis:// or, for TLS, rediss://.");
  }
  if (
    url.hostname === "" ||
    !/^\/?0?$/.test(url.pathname) ||
    url.search !== "" ||
    url.hash !== ""
  ) {
    throw new InvalidArgumentError(
      "It must be redis[s]://[user@]host[:port]; the URL cannot select a database.",
    );
  }
  return {
    host: withoutBrackets(url.hostname),
    port: url.port === "" ? null : Number(url.port),
    user: url.username === "" ? null : decodeURIComponent(url.username),
    tls: url.protocol === "rediss:",
  };
}

/** Also detects a password with `/`, `#` or `?`, which would defeat URL parsing. */
export function hasPassword(text: string): boolean {
  const rest = text.replace(/^\w+:\/\//, "");
  const colon = rest.indexOf(":");
  return (colon >= 0 && rest.lastIndexOf("@") > colon + 1) || /[?&]password=/i.test(rest);
}

function withoutBrackets(host: string): string {
  return host.startsWith("[") && host.endsWith("]") ? host.slice(1, -1) : host;
}

export interface ConnectionFlags extends TlsFlags {
  /** A host or a URL. */
  readonly host: string;
  readonly port?: number;
  readonly unixsocket?: string;
  readonly user?: string | undefined;
  readonly loginPasswordFile?: string | undefined;
  /** The name of a member that was discovered through another node. */
  readonly memberName?: string;
  /** See `NodeAddress`. */
  readonly mayNeedTls?: boolean;
  /** In milliseconds. */
  readonly timeout: number;
  readonly json: boolean;
}

export const PORT_DEFAULT = 6379;
export const TLS_PORT_DEFAULT = 6380;
/** A change is acknowledged only when all nodes have it, which may include a leader election. */
export const TIMEOUT_MS_DEFAULT = 15_000;
const TIMEOUT_MS_MAX = 600_000;

const LOGIN = `
The password for --user (or for the default user) is read from --login-password-file, then from FERRITE_PASSWORD or
REDISCLI_AUTH. If none is set, the command prompts for it.`;

const WHICH_NODE =
  "\n" +
  "Without --host and --port, the command connects to the cluster of `ferrite init` or `ferrite dev` " +
  "in the current directory, if there is one.";

/** Adds the connection options that most commands share. */
export function withConnection(
  command: Command,
  userFlag = "--user",
  jsonHelp = "print JSON",
): Command {
  withAddress(command).option(
    "--unixsocket <path>",
    "the node's Unix socket, instead of host and port",
  );
  withTimeout(withLogin(command, userFlag)).option("--json", jsonHelp, false);
  return withTls(command).addHelpText("after", LOGIN.replace("--user", userFlag));
}

export function withLogin(command: Command, userFlag = "--user"): Command {
  return command
    .option(`${userFlag} <name>`, "log in as this user")
    .option("--login-password-file <file>", "file with the login password; - is standard input");
}

export interface WaitFlags extends ConnectionFlags {
  readonly wait: boolean;
  /** In seconds. */
  readonly waitTimeout: number;
}

/** Adds the options of a command that waits until a change of the cluster is complete. */
export function withWaiting(command: Command, seconds: number, secondsMax: number): Command {
  return withConnection(command)
    .option("--no-wait", "return as soon as the cluster has accepted the change")
    .option(
      "--wait-timeout <seconds>",
      "stop waiting after this time; the change continues",
      wholeNumber(secondsMax),
      seconds,
    );
}

export function withAddress(command: Command): Command {
  return command
    .option("--host <host>", "any node of the cluster, or its rediss:// URL", host, "127.0.0.1")
    .option(
      "--port <port>",
      `the node's Redis port (default: ${PORT_DEFAULT}, with TLS ${TLS_PORT_DEFAULT})`,
      wholeNumber(65_535),
    )
    .addHelpText("after", WHICH_NODE);
}

export function withTimeout(command: Command, timeoutMs: number = TIMEOUT_MS_DEFAULT): Command {
  return command.option(
    "--timeout <ms>",
    "how long to wait for a reply",
    wholeNumber(TIMEOUT_MS_MAX),
    timeoutMs,
  );
}

/** Flags in which a URL has been expanded to host, port, user and TLS. */
export type ResolvedFlags<Flags extends ConnectionFlags = ConnectionFlags> = Flags & {
  readonly port: number;
  readonly tls: boolean;
};

/** Expands a URL and fills in the default port. @throws CliError badArgument for contradictory options */
export function resolveFlags<Flags extends ConnectionFlags>(flags: Flags): ResolvedFlags<Flags> {
  const location = parseLocation(flags.host);
  const tls = location.tls || wantsTls(flags);
  if (location.port !== null && flags.port !== undefined && location.port !== flags.port) {
    throw badArgument(`--port ${flags.port} is not the port of ${flags.host}`);
  }
  if (tls && flags.unixsocket !== undefined) {
    throw badArgument("TLS is not available on a Unix socket");
  }
  const port = location.port ?? flags.port ?? (tls ? TLS_PORT_DEFAULT : PORT_DEFAULT);
  const user = flags.user ?? location.user;
  return { ...flags, host: location.host, port, tls, ...(user === null ? {} : { user }) };
}

/** @throws InvalidArgumentError */
function host(text: string): string {
  parseLocation(text);
  return text;
}

/** Returns a parser for an integer option. It throws InvalidArgumentError outside the range. */
export function wholeNumber(max: number, min = 1): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!/^\d{1,16}$/.test(text) || value < min || value > max) {
      throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
    }
    return value;
  };
}

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses a duration like `30m`, `2h` or `7d`. Returns null for other text. */
export function durationMs(text: string): number | null {
  const match = /^(\d{1,9})([smhd])$/.exec(text);
  return match && Number(match[1]) * UNITS[match[2]];
}

/** The parser of an option that can be repeated. */
export function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}

/** @throws InvalidArgumentError */
export function readPattern(text: string): Buffer {
  const pattern = Buffer.from(text);
  if (pattern.length <= GLOB_BYTES_MAX) return pattern;
  throw new InvalidArgumentError(`A pattern has at most ${GLOB_BYTES_MAX} bytes.`);
}
