/** Options shared by all commands that read backups, so that `backup verify` predicts what the others will do. */
import { Option, type Command } from "commander";
import { readCluster } from "./backup-names.ts";
import { collect } from "../connection/connection-options.ts";

export interface ReadingKeyFlags {
  readonly keyFile?: readonly string[];
  readonly requireEncryption: boolean;
  readonly allowPlaintext: boolean;
}

export interface SourceFlags extends ReadingKeyFlags {
  readonly fromCluster?: string;
}

export const SOURCE_HELP =
  "a backup file, a folder (uses its newest backup), an s3:// URL, or - for standard input";

export function withSourceOptions(command: Command): Command {
  return command
    .option(
      "--key-file <file>",
      "file with the passphrase or key of an encrypted backup (repeatable)",
      collect,
    )
    .option(
      "--allow-plaintext",
      "accept unencrypted files although a key is given, and restore encrypted data unencrypted",
      false,
    )
    .addOption(
      new Option("--require-encryption", "reject unencrypted files even if no key is given")
        .default(false)
        .conflicts("allowPlaintext"),
    )
    .option(
      "--from-cluster <id>",
      "the cluster to use if the folder has backups of several",
      readCluster,
    );
}
