/** The options that select the source Redis. They are the cluster's options with the prefix `from-`. */
import type { Command } from "commander";
import type { ConnectionFlags } from "../../connection/connection-options.ts";
import { hasPassword, parseLocation } from "../../connection/node-location.ts";
import type { Credentials } from "../../connection/operator-login.ts";
import { CliError } from "../../errors.ts";

export interface SourceFlags {
  readonly from?: string;
  readonly fromPasswordFile?: string;
  readonly fromCacert?: string;
  readonly fromCert?: string;
  readonly fromKey?: string;
}

export const SOURCE_CREDENTIALS: Credentials = {
  variables: ["FERRITE_FROM_PASSWORD"],
  option: "--from-password-file",
};

const REDIS_PORT = 6379;

export function withSource(command: Command): Command {
  return command
    .option("--from <url>", "a running Redis: redis://[user@]host[:port], or rediss:// for TLS")
    .option(
      "--from-password-file <file>",
      "file with the source's password (default: FERRITE_FROM_PASSWORD, or a prompt)",
    )
    .option("--from-cacert <file>", "the CA certificate that signed the source's certificate")
    .option("--from-cert <file>", "the client certificate for the source")
    .option("--from-key <file>", "the private key of that certificate");
}

/** @throws CliError badArgument */
export function sourceConnection(
  url: string,
  flags: SourceFlags & Pick<ConnectionFlags, "timeout">,
): ConnectionFlags {
  if (hasPassword(url)) {
    const where = "supply it in FERRITE_FROM_PASSWORD or with --from-password-file";
    throw new CliError(
      "badArgument",
      `a password in a URL is visible to all users of this machine: ${where}`,
    );
  }
  const { host, port, user, tls } = readLocation(url);
  const { fromPasswordFile, fromCacert, fromCert, fromKey, timeout } = flags;
  return {
    host,
    port: port ?? REDIS_PORT,
    tls,
    timeout,
    json: false,
    ...(user === null || user === "" ? {} : { user }),
    ...(fromPasswordFile === undefined ? {} : { loginPasswordFile: fromPasswordFile }),
    ...(fromCacert === undefined ? {} : { cacert: fromCacert }),
    ...(fromCert === undefined ? {} : { cert: fromCert }),
    ...(fromKey === undefined ? {} : { key: fromKey }),
  };
}

function readLocation(url: string): ReturnType<typeof parseLocation> {
  try {
    return parseLocation(url);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError("badArgument", `--from ${url}: ${(error as Error).message}`);
  }
}
