/** The options that select a node and a login. They have the names of `redis-cli` where it has an equivalent. */
import { InvalidArgumentError, type Command } from "commander";
import { CliError } from "../errors.ts";
import { wantsTls, withTls, type TlsFlags } from "./tls-options.ts";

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
    throw new CliError(
      "badArgument",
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
    throw new CliError("badArgument", `--port ${flags.port} is not the port of ${flags.host}`);
  }
  if (tls && flags.unixsocket !== undefined) {
    throw new CliError("badArgument", "TLS is not available on a Unix socket");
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

/** The parser of an option that can be repeated. */
export function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}
