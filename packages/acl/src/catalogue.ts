/**
 * The commands that rules can name. The server builds the catalogue from its command table, so this package hard-codes none. IDs are
 * dense and local to one process; only names are stored or sent.
 */

export interface CommandEntry {
  /** 0 to `CommandCatalogue.size` - 1: containers and sub-commands each have their own. */
  readonly id: number;
  /** Lower case: "get", "client", "client|kill". */
  readonly name: string;
  /** Without the "@", lower case. */
  readonly categories: readonly string[];
  /** Empty when the command has none. */
  readonly subcommands: readonly CommandEntry[];
  /** Redis' flag no_auth: AUTH, HELLO, QUIT, RESET. */
  readonly isNoAuth: boolean;
  /** Rules may name the command, as Redis ACL files do, but this release does not implement it. */
  readonly isForeseen?: boolean;
  /** The feature level from which rules may name the command. Only the server uses it. */
  readonly needsLevel?: number;
}

export interface CommandCatalogue {
  readonly size: number;
  /** Top level, in the order that COMMAND lists them. */
  readonly commands: readonly CommandEntry[];
  /** All categories in Redis' order, including empty ones. */
  readonly categories: readonly string[];
  /** By full name in any case: "get", "client", "client|kill". */
  find(name: string): CommandEntry | undefined;
}
