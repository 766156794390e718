/**
 * `apply-progress.json` and `skipped-commands.json`. Both name their cluster, because their log positions mean nothing in another
 * cluster that later uses the same directory.
 */
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import { z } from "zod";
import {
  NO_PROGRESS,
  type ApplyProgress,
} from "../../../cluster/replica/safe-mode/apply-progress.ts";
import type { SkipVote } from "../../../cluster/replica/safe-mode/skip-votes.ts";
import { StartError } from "../errors.ts";
import { readJsonFile, writeJsonFile } from "../identity/json-file.ts";
import type { SharedProgress } from "./shared-progress.ts";

const FORMAT = 1;

const count = z.int().nonnegative();
const header = { format: z.literal(FORMAT), clusterId: z.string() };
const place = { index: count, command: count };
const progressSchema = z.object({
  ...header,
  finished: z.object(place),
  running: z.object({ ...place, term: count }).nullable(),
  suspect: z.object({ ...place, term: count, deaths: count }).nullable(),
  hasAdvanced: z.boolean(),
});
const state = z.enum(["voted", "skipped", "refused"]);
const votesSchema = z.object({
  ...header,
  votes: z.array(z.object({ ...place, state, members: z.array(z.string()) })),
});

export interface StateDirectory {
  readonly fileSystem: FileSystem;
  readonly dataDir: string;
  readonly clusterId: string;
}

export function progressFile({
  dataDir,
  clusterId,
}: StateDirectory): Pick<SharedProgress, "path" | "header"> {
  return { path: `${dataDir}/apply-progress.json`, header: { format: FORMAT, clusterId } };
}

export function loadProgress(
  directory: StateDirectory,
  logger: Pick<Logger, "warn">,
): ApplyProgress {
  const { path } = progressFile(directory);
  try {
    return load(directory, path, progressSchema) ?? NO_PROGRESS;
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    // A full disk or a power failure can leave a new file empty. The file only serves to detect crash loops, so it can
    // be discarded.
    logger.warn({ path }, "the record of apply progress is unreadable; starting a new one");
    directory.fileSystem.remove(path);
    return NO_PROGRESS;
  }
}

/** @throws StartError DAMAGED_FILE */
export function loadVotes(directory: StateDirectory): readonly SkipVote[] {
  return load(directory, votesPath(directory), votesSchema)?.votes ?? [];
}

export function saveVotes(directory: StateDirectory, all: readonly SkipVote[]): void {
  // Only an undecided vote needs its members. Without them, SKIP_VOTES_MAX votes fit in JSON_FILE_BYTES_MAX.
  const votes = all.map((vote) => (vote.state === "voted" ? vote : { ...vote, members: [] }));
  const { fileSystem, clusterId } = directory;
  writeJsonFile(fileSystem, votesPath(directory), { format: FORMAT, clusterId, votes });
}

function votesPath({ dataDir }: StateDirectory): string {
  return `${dataDir}/skipped-commands.json`;
}

function load<T extends { readonly clusterId: string }>(
  { fileSystem, clusterId }: StateDirectory,
  path: string,
  schema: z.ZodType<T>,
): T | null {
  if (!fileSystem.exists(path)) return null;
  const stored = readJsonFile(fileSystem, path, schema);
  return stored.clusterId === clusterId ? stored : null;
}
