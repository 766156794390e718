/** Parses a node's location: a host, or a URL as Redis clients accept it. */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";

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
