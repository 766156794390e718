/** The options that select the source Redis. They are the cluster's options with the prefix `from-`. */
import type { Command } from "commander";
import {
  collect,
  hasPassword,
  parseLocation,
  type ConnectionFlags,
  type NodeLocation,
} from "../../connection/connection-options.ts";
import type { Credentials } from "../../connection/operator-login.ts";
import { CliError } from "../../errors.ts";

export interface SourceFlags {
  readonly from?: string;
  readonly fromPasswordFile?: string;
  readonly fromCacert?: string;
  readonly fromCert?: string;
  readonly fromKey?: string;
  readonly fromSentinel?: readonly string[];
  readonly fromSentinelPasswordFile?: string;
}

type ServerFlags = ConnectionFlags & { readonly port: number };

export interface SourceLocation {
  /** With Sentinels, the host is the name under which they monitor the primary. */
  readonly server: ServerFlags;
  readonly sentinels: readonly ServerFlags[];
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
      "a running Redis or any node of a Redis Cluster: redis://[user@]host[:port], or rediss:// for TLS",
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
    );
}

/** @throws CliError badArgument */
export function sourceLocation(
  url: string,
  flags: SourceFlags & Pick<ConnectionFlags, "timeout">,
): SourceLocation {
  const { fromCacert, fromCert, fromKey, timeout } = flags;
  const server = readLocation("--from", url, SOURCE_CREDENTIALS);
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
  };
}

function readLocation(name: string, url: string, { variables, option }: Credentials): NodeLocation {
  if (hasPassword(url)) {
    const where = `supply it in ${variables[0]} or with ${option}`;
    throw new CliError(
      "badArgument",
      `a password in a URL is visible to all users of this machine: ${where}`,
    );
  }
  try {
    return parseLocation(url);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError("badArgument", `${name} ${url}: ${(error as Error).message}`);
  }
}
