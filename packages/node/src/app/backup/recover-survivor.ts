/** Disaster recovery after permanent quorum loss: turns one surviving data directory into a new cluster. */
import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { lockDataDirectory, NodeFileSystem, type DataDirectoryLock } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { persistGenesis, type GenesisOwner } from "../startup/identity/genesis-file.ts";
import {
  persistIdentity,
  isHalfRecovered,
  recoveredDirectory,
} from "../startup/identity/identity.ts";
import { clearUnfinished, finishSwap } from "./swap-files.ts";
import type { CommandPosition, LogRest } from "./log-rest.ts";
import { writeNewCluster } from "./new-cluster.ts";
import { OfflineSegments } from "./offline-segments.ts";
import { readSlowRest, readSurvivor, type DiskParts, type Survivor } from "./survivor.ts";

export interface Recovered {
  /** Null if this run only completed an interrupted recovery. */
  readonly clusterId: string | null;
  /** The directory that holds the old files. */
  readonly previousFilesDirectory: string;
}

/** Locks the data directory, so that no node starts during the recovery. */
export class Recovery {
  readonly #fileSystem = new NodeFileSystem();
  /** Its temporary files are elsewhere, so that the data directory stays unchanged until `run`. */
  readonly #segments = new OfflineSegments(tmpdir());
  readonly #config: NodeConfig;
  readonly #logger: Logger;
  readonly #lock: DataDirectoryLock;

  /** @throws StorageError `directoryLocked` while a node runs on it */
  constructor(config: NodeConfig, logger: Logger) {
    this.#config = config;
    this.#logger = logger;
    this.#lock = lockDataDirectory(config.dataDir);
  }

  /** True if an interrupted recovery has written the new files and only needs `finish`. */
  get isHalfDone(): boolean {
    return isHalfRecovered(this.#fileSystem, this.#config.dataDir);
  }

  finish(): Recovered {
    const previousFilesDirectory = finishSwap(this.#fileSystem, this.#config.dataDir);
    return { clusterId: null, previousFilesDirectory };
  }

  /** Changes nothing. With `before`, omits that command and all later ones. Other members' directories supply corrupt cold values. */
  read(
    before: CommandPosition | null = null,
    otherDirectories: readonly string[] = [],
  ): Promise<Survivor> {
    return readSurvivor(this.#parts(), before, otherDirectories);
  }

  /**
   * Finds the first command in the log that runs longer than `timeoutMs`. Changes nothing on disk. That command is
   * aborted midway, so this process must not call `read` afterwards.
   */
  findSlowCommand(timeoutMs: number): Promise<LogRest | null> {
    return readSlowRest(this.#parts(), timeoutMs);
  }

  async run({ identity, machine }: Survivor): Promise<Recovered> {
    const { dataDir } = this.#config;
    clearUnfinished(dataDir);
    this.#fileSystem.makeDirectory(recoveredDirectory(dataDir));
    const { clusterId } = await writeNewCluster(machine, {
      fileSystem: this.#fileSystem,
      config: { ...this.#config, nodeName: identity.name, dataDir: recoveredDirectory(dataDir) },
      formerIds: [...identity.formerIds, identity.id],
      logger: this.#logger,
      segments: this.#segments,
    });
    return { ...this.finish(), clusterId };
  }

  /** Replaces the files with those of an empty node that will join the given cluster, and no other. */
  join(genesis: Genesis, former: GenesisOwner): Recovered {
    const { dataDir } = this.#config;
    const directory = recoveredDirectory(dataDir);
    clearUnfinished(dataDir);
    this.#fileSystem.makeDirectory(directory);
    const identity = { id: randomUUID(), name: former.name };
    persistGenesis(this.#fileSystem, directory, genesis, identity);
    const formerIds = [...former.formerIds, former.id];
    persistIdentity(this.#fileSystem, directory, { ...identity, formerIds, hasLog: false });
    return { ...this.finish(), clusterId: genesis.clusterId };
  }

  close(): void {
    this.#segments.close();
    this.#lock.release();
  }

  #parts(): DiskParts {
    return {
      fileSystem: this.#fileSystem,
      config: this.#config,
      logger: this.#logger,
      segments: this.#segments,
    };
  }
}
