/** Connection options of the `audit` commands. `--user` is a search filter there, so the login name is `--login`. */
import type { Command } from "commander";
import {
  withAddress,
  withTimeout,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { tlsFlags, withTls } from "../connection/tls-options.ts";

export interface NodeFlags extends Omit<ConnectionFlags, "user"> {
  readonly login?: string;
}

const LOGIN = `
The password for --login (or for the default user) is read from --login-password-file, then from FERRITE_PASSWORD or
REDISCLI_AUTH. If none is set, the command prompts for it. The same password is used on every node.`;

export function withNode(command: Command): Command {
  return withTls(
    withTimeout(
      withAddress(command)
        .option("--unixsocket <path>", "the node's Unix socket, instead of host and port")
        .option("--login <name>", "log in as this user")
        .option(
          "--login-password-file <file>",
          "file with the login password; - is standard input",
        ),
    ).option("--json", "print the records as stored, one JSON object per line", false),
  ).addHelpText("after", LOGIN);
}

/** Extracts only the connection options, so that the `--user` filter is never used as a login name. */
export function connectionFlags(flags: NodeFlags): ConnectionFlags {
  const { host, port, unixsocket, login, loginPasswordFile, timeout, json } = flags;
  return {
    host,
    timeout,
    json,
    ...tlsFlags(flags),
    ...(port === undefined ? {} : { port }),
    ...(unixsocket === undefined ? {} : { unixsocket }),
    ...(login === undefined ? {} : { user: login }),
    ...(loginPasswordFile === undefined ? {} : { loginPasswordFile }),
  };
}
