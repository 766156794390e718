/**
 * `identity.json`, the identity of a data directory. The ID is a UUID created with the directory, so an empty disk is
 * always a new node, whatever its name. The incarnation counts starts and is durable before it is used, so that
 * writes in flight from an earlier process cannot be mistaken for this one's. The file also records that a log exists.
 * Otherwise a node whose log was deleted would look new and could vote twice in a term.
 * A node whose votes or acknowledgements were lost to corruption can continue under a new ID (`renewIdentity`). Former
 * IDs are kept, because other files refer to them.
 */
import { randomUUID, createHash } from "node:crypto";
import type { FileSystem } from "@ferrite/storage";
import { z } from "zod";
import type { NodeIdentity } from "../../../engine/membership/member.ts";
import { readJsonFile, findStoredParts, writeJsonFile } from "./json-file.ts";
import { StartError } from "../errors.ts";

/** Holds the new files until they replace the old ones. */
export function recoveredDirectory(dataDirectory: string): string {
  return `${dataDirectory}/recovered`;
}

/** Detects a `ferrite recover` that was interrupted while it swapped the old and new files. */
export function isHalfRecovered(fileSystem: FileSystem, dataDirectory: string): boolean {
  return fileSystem.exists(`${recoveredDirectory(dataDirectory)}/identity.json`);
}

/** @throws StartError MISSING_FILE, because the directory may mix files of two clusters */
export function refuseHalfRecovered(fileSystem: FileSystem, dataDirectory: string): void {
  if (!isHalfRecovered(fileSystem, dataDirectory)) return;
  throw new StartError(
    "MISSING_FILE",
    `A recovery of ${dataDirectory} was interrupted. Run \`ferrite recover --from-survivor\` ` +
      "again to resume it",
  );
}

const identitySchema = z.strictObject({
  format: z.literal(1),
  id: z.uuid(),
  name: z.string().min(1),
  incarnation: z.int().min(0),
  /** Once true, a missing log is an error. */
  hasLog: z.boolean().default(false),
  /** Oldest first. */
  formerIds: z.array(z.uuid()).default([]),
});

type StoredIdentity = z.infer<typeof identitySchema>;

/**
 * Each start reserves this many incarnations, because a running process also takes a new one whenever it abandons
 * writes in flight (cluster/replica/writes/proposals.ts). That allows a hundred a second for four months, and eight
 * million starts below 2^53. If two processes shared an incarnation, new writes would be dropped as duplicates.
 */
export const INCARNATIONS_PER_START: number = 2 ** 30;

/** Other files refer only to recent IDs. */
const FORMER_IDS_MAX = 64;

export interface LoadedIdentity {
  readonly identity: NodeIdentity;
  readonly formerIds: readonly string[];
  /** Higher than any incarnation that this directory has used. */
  readonly incarnation: number;
  /** True if this start created the identity. */
  readonly isNew: boolean;
  /** No node has run under this id before. */
  readonly isFirstStart: boolean;
  /** Call once the log is open, so that a later start detects a missing log. */
  readonly logBegun: () => void;
}

/** Reads the identity without changing anything; null if there is none yet. @throws StartError DAMAGED_FILE */
export function storedIdentity(
  fileSystem: FileSystem,
  dataDirectory: string,
): (NodeIdentity & { readonly formerIds: readonly string[] }) | null {
  const path = pathIn(dataDirectory);
  return fileSystem.exists(path) ? readJsonFile(fileSystem, path, identitySchema) : null;
}

/** Durably writes the identity of a restored or recovered node, which has never started. */
export function persistIdentity(
  fileSystem: FileSystem,
  dataDirectory: string,
  identity: NodeIdentity & { readonly formerIds: readonly string[]; readonly hasLog: boolean },
): void {
  const { id, name, hasLog } = identity;
  const formerIds = identity.formerIds.slice(-FORMER_IDS_MAX);
  writeJsonFile(
    fileSystem,
    pathIn(dataDirectory),
    {
      format: 1,
      id,
      name,
      incarnation: 0,
      hasLog,
      formerIds,
    },
    2,
  );
}

function pathIn(dataDirectory: string): string {
  return `${dataDirectory}/identity.json`;
}

/**
 * Reads or creates `identity.json` and increments its incarnation. @throws StartError if the file is corrupt or has
 * another node name
 */
export function loadIdentity(
  fileSystem: FileSystem,
  at: { readonly dataDirectory: string; readonly nodeName: string },
): LoadedIdentity {
  const path = pathIn(at.dataDirectory);
  const isNew = !fileSystem.exists(path);
  const stored: StoredIdentity = isNew
    ? newIdentity(fileSystem, { ...at, path })
    : readJsonFile(fileSystem, path, identitySchema);
  if (stored.name !== at.nodeName) {
    throw new StartError(
      "WRONG_NAME",
      `${path} belongs to node "${stored.name}", but node-name is "${at.nodeName}". Use that name, or another data directory (dir)`,
    );
  }
  const { hasLog } = findStoredParts(fileSystem, at.dataDirectory);
  if (stored.hasLog && !hasLog) throw logLost(at.dataDirectory);
  const raised = { ...stored, incarnation: stored.incarnation + 1, hasLog };
  writeJsonFile(fileSystem, path, raised, 2);
  return loaded(fileSystem, path, raised, isNew);
}

/** Makes the next start take a higher number than `start`, which the running process uses for client IDs. */
export function reserveStart(fileSystem: FileSystem, dataDirectory: string, start: number): void {
  const path = pathIn(dataDirectory);
  const stored = readJsonFile(fileSystem, path, identitySchema);
  writeJsonFile(fileSystem, path, { ...stored, incarnation: start }, 2);
}

/**
 * Durably gives a node with an untrustworthy log a new ID, under which it has cast no vote and acknowledged nothing.
 * The caller must move `log` and `snapshots` away before it opens a replica. The name stays, so the cluster treats the
 * node as one whose disk was replaced. `genesis.json` stays, so the node knows which cluster to join. @throws
 * StartError DAMAGED_FILE, or MISSING_FILE if there is no identity
 */
export function renewIdentity(fileSystem: FileSystem, dataDirectory: string): LoadedIdentity {
  const path = pathIn(dataDirectory);
  if (!fileSystem.exists(path)) {
    throw new StartError("MISSING_FILE", `${path} is missing: there is no identity to renew`);
  }
  const stored = readJsonFile(fileSystem, path, identitySchema);
  const renewed: StoredIdentity = {
    ...stored,
    id: randomUUID(),
    formerIds: [...stored.formerIds, stored.id].slice(-FORMER_IDS_MAX),
    incarnation: stored.incarnation + 1,
    hasLog: false,
  };
  writeJsonFile(fileSystem, path, renewed, 2);
  return loaded(fileSystem, path, renewed, false);
}

function loaded(
  fileSystem: FileSystem,
  path: string,
  stored: StoredIdentity,
  isNew: boolean,
): LoadedIdentity {
  const { id, name, formerIds } = stored;
  return {
    identity: { id, name },
    formerIds,
    incarnation: stored.incarnation * INCARNATIONS_PER_START,
    isNew,
    isFirstStart: stored.incarnation === 1,
    logBegun: () => {
      if (!stored.hasLog) writeJsonFile(fileSystem, path, { ...stored, hasLog: true }, 2);
    },
  };
}

/** Refuses to create an identity beside existing data, whose votes and acknowledgements belong to another ID. */
function newIdentity(
  fileSystem: FileSystem,
  at: { readonly dataDirectory: string; readonly nodeName: string; readonly path: string },
): StoredIdentity {
  const { hasGenesis, hasLog, hasSnapshot } = findStoredParts(fileSystem, at.dataDirectory);
  if (hasGenesis || hasLog || hasSnapshot) {
    throw new StartError(
      "MISSING_FILE",
      `${at.path} is missing, but ${at.dataDirectory} holds the data of a node. Put the file ` +
        "back, or move the data directory away: with an empty one this node rejoins its cluster " +
        "under the same name with a new node ID",
    );
  }
  const id = randomUUID();
  return { format: 1, id, name: at.nodeName, incarnation: 0, hasLog: false, formerIds: [] };
}

/** The votes were lost with the log, so under the same ID the node could vote twice in one term. */
function logLost(dataDirectory: string): StartError {
  return new StartError(
    "MISSING_FILE",
    `There is no log in ${dataDirectory}/log, but this node had one: its votes and entries are ` +
      "lost. Restore the whole data directory from a copy that is not older than the loss, or " +
      "move it away: with an empty one this node rejoins its cluster under the same name with a " +
      "new node ID, and replaces its old membership",
  );
}

/** Derives the key hash seed from the cluster ID, so that SCAN cursors are valid on every node. */
export function keyspaceSeed(clusterId: string): number {
  return createHash("sha256").update(clusterId).digest().readUInt32LE(0);
}
