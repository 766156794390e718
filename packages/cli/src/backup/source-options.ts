/** Options shared by all commands that read backups, so that `backup verify` predicts what the others will do. */
import type { Command } from "commander";
import { readCluster } from "./cluster-choice.ts";

export interface ReadingKeyFlags {
  readonly keyFile?: readonly string[];
  readonly requireEncryption: boolean;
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
      (file, before?: readonly string[]) => [...(before ?? []), file],
    )
    .option("--require-encryption", "reject files that are not encrypted", false)
    .option(
      "--from-cluster <id>",
      "the cluster to use if the folder has backups of several",
      readCluster,
    );
}
