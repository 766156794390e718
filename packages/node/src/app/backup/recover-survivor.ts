/** Disaster recovery after permanent quorum loss: turns one surviving data directory into a new cluster. */
import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import {
  lockDataDirectory,
  NodeFileSystem,
  readStart,
  isSealed,
  type DataDirectoryLock,
  type FileSystem,
} from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { persistGenesis, type GenesisOwner } from "../startup/identity/genesis-file.ts";
import {
  persistIdentity,
  isHalfRecovered,
  recoveredDirectory,
} from "../startup/identity/identity.ts";
import {
  readSlowRest,
  readSurvivor,
  type CommandPosition,
  type LogRest,
  type DiskParts,
  type Survivor,
} from "./survivor.ts";
import { writeNewCluster } from "./new-cluster.ts";
import { OfflineSegments } from "./offline-segments.ts";
import { rmSync } from "node:fs";

export interface Recovered {
  /** Null if this run only completed an interrupted recovery. */
  readonly clusterId: string | null;
  /** The directory that holds the old files. */
  readonly previousFilesDirectory: string;
}

/** Locks the data directory, so that no node starts during the recovery. */
export class Recovery {
  readonly #parts: DiskParts;
  readonly #lock: DataDirectoryLock;

  /** @throws StorageError `directoryLocked` while a node runs on it */
  constructor(config: NodeConfig, logger: Logger) {
    // The temporary files are elsewhere, so that the data directory stays unchanged until `run`.
    const segments = new OfflineSegments(tmpdir());
    this.#parts = { fileSystem: new NodeFileSystem(), config, logger, segments };
    this.#lock = lockDataDirectory(config.dataDir);
  }

  /** True if an interrupted recovery has written the new files and only needs `finish`. */
  get isHalfDone(): boolean {
    return isHalfRecovered(this.#parts.fileSystem, this.#parts.config.dataDir);
  }

  finish(): Recovered {
    const previousFilesDirectory = finishSwap(this.#parts.fileSystem, this.#parts.config.dataDir);
    return { clusterId: null, previousFilesDirectory };
  }

  /** Changes nothing. With `before`, omits that command and all later ones. Other members' directories supply corrupt cold values. */
  read(
    before: CommandPosition | null = null,
    otherDirectories: readonly string[] = [],
  ): Promise<Survivor> {
    return readSurvivor(this.#parts, before, otherDirectories);
  }

  /**
   * Finds the first command in the log that runs longer than `timeoutMs`. Changes nothing on disk. That command is
   * aborted midway, so this process must not call `read` afterwards.
   */
  findSlowCommand(timeoutMs: number): Promise<LogRest | null> {
    return readSlowRest(this.#parts, timeoutMs);
  }

  async run({ identity, machine }: Survivor): Promise<Recovered> {
    const { fileSystem, config } = this.#parts;
    const { dataDir } = config;
    clearUnfinished(dataDir);
    fileSystem.makeDirectory(recoveredDirectory(dataDir));
    const { clusterId } = await writeNewCluster(machine, {
      ...this.#parts,
      config: { ...config, nodeName: identity.name, dataDir: recoveredDirectory(dataDir) },
      formerIds: [...identity.formerIds, identity.id],
    });
    return { ...this.finish(), clusterId };
  }

  /** Replaces the files with those of an empty node that will join the given cluster, and no other. */
  join(genesis: Genesis, former: GenesisOwner): Recovered {
    const { fileSystem, config } = this.#parts;
    const { dataDir } = config;
    const directory = recoveredDirectory(dataDir);
    clearUnfinished(dataDir);
    fileSystem.makeDirectory(directory);
    const identity = { id: randomUUID(), name: former.name };
    persistGenesis(fileSystem, directory, genesis, identity);
    const formerIds = [...former.formerIds, former.id];
    persistIdentity(fileSystem, directory, { ...identity, formerIds, hasLog: false });
    return { ...this.finish(), clusterId: genesis.clusterId };
  }

  close(): void {
    this.#parts.segments.close();
    this.#lock.release();
  }
}

/*
 * Replaces a node's files with the recovered ones. The swap happens inside the data directory, because that may be a
 * mount point, which cannot be renamed.
 *
 *   recovered/             the new files, complete once identity.json exists
 *   before-recovery-<n>/   the old files; nothing is deleted
 *
 * After a crash at any step, the node refuses to start and the next `finishSwap` completes the swap.
 */

/** `identity.json` moves last, because its presence in `recovered/` marks the swap as unfinished. */
const PARTS = [
  "log",
  "snapshots",
  "cold",
  "votes",
  "repair",
  "corrupt-segment",
  "scrub-position",
  "apply-progress.json",
  "skipped-commands.json",
  "at-rest.json",
  "genesis.json",
  "identity.json",
];
/** These stay unless they are encrypted. */
const SEALED_PARTS = ["acl.conf", "applied-config.json"];

/** Enough to hold the magic bytes of an encrypted ("sealed") file. */
const HEAD_BYTES = 64;

/** Removes the files of an incomplete earlier attempt. */
export function clearUnfinished(dataDirectory: string): void {
  rmSync(recoveredDirectory(dataDirectory), { recursive: true, force: true });
}

/** Returns the directory that holds the old files. */
export function finishSwap(fileSystem: FileSystem, dataDirectory: string): string {
  const from = recoveredDirectory(dataDirectory);
  const aside = previousFilesDirectory(fileSystem, dataDirectory);
  fileSystem.makeDirectory(aside);
  // If the old node had no segments, a repeated swap would otherwise take the new ones for old and move them aside.
  if (fileSystem.exists(`${from}/cold`) && !fileSystem.exists(`${dataDirectory}/cold`)) {
    fileSystem.makeDirectory(`${aside}/cold`);
    fileSystem.syncDirectory(aside);
  }
  for (const name of [...PARTS.slice(0, -1), ...SEALED_PARTS, ...PARTS.slice(-1)]) {
    const [fresh, current] = [`${from}/${name}`, `${dataDirectory}/${name}`];
    const isOld = fileSystem.exists(current) && !fileSystem.exists(`${aside}/${name}`);
    // A file that is encrypted with the old node's keys would be unreadable, so it is moved.
    const stays = SEALED_PARTS.includes(name) && !isSealedFile(fileSystem, current);
    if (isOld && !stays) fileSystem.rename(current, `${aside}/${name}`);
    if (fileSystem.exists(fresh)) fileSystem.rename(fresh, current);
    for (const each of [aside, from, dataDirectory]) fileSystem.syncDirectory(each);
  }
  clearUnfinished(dataDirectory);
  fileSystem.syncDirectory(dataDirectory);
  return aside;
}

/**
 * Reuses the newest directory of an interrupted swap: one that lacks the old identity, or whose new identity is not
 * installed yet.
 */
function previousFilesDirectory(fileSystem: FileSystem, dataDirectory: string): string {
  const pathOf = (number: number): string => `${dataDirectory}/before-recovery-${number}`;
  let number = 1;
  while (fileSystem.exists(`${pathOf(number)}/identity.json`)) number++;
  const isAllAside = number > 1 && !fileSystem.exists(`${dataDirectory}/identity.json`);
  return pathOf(isAllAside ? number - 1 : number);
}

function isSealedFile(fileSystem: FileSystem, path: string): boolean {
  return fileSystem.exists(path) && isSealed(readStart(fileSystem, path, HEAD_BYTES));
}
