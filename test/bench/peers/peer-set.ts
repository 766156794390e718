import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { BenchError } from "../errors.ts";
import { startBare } from "./bare.ts";
import { startEncryptedFerrite } from "./encrypted-ferrite.ts";
import { startEtcd } from "./etcd.ts";
import { startFerrite } from "./ferrite.ts";
import type { Peer } from "./peer.ts";
import { REDIS_SERVER, versionOf } from "./programs.ts";
import { startMemoryRedis, startReplicatedRedis, startTlsRedis } from "./redis.ts";
import { startSingleFerrite } from "./single-ferrite.ts";

export type PeerName =
  | "ferrite"
  | "singleFerrite"
  | "encryptedFerrite"
  | "bare"
  | "replicatedRedis"
  | "memoryRedis"
  | "tlsRedis"
  | "etcd";

type Starters = Readonly<Record<PeerName, (folder: string) => Promise<Peer>>>;

const usualStarters: Starters = {
  ferrite: (folder) => startFerrite(folder),
  singleFerrite: startSingleFerrite,
  encryptedFerrite: startEncryptedFerrite,
  bare: startBare,
  replicatedRedis: startReplicatedRedis,
  memoryRedis: startMemoryRedis,
  tlsRedis: startTlsRedis,
  etcd: startEtcd,
};

/** The external programs that each peer needs. */
const programs: Readonly<Record<PeerName, readonly string[]>> = {
  ferrite: [],
  singleFerrite: [],
  encryptedFerrite: [],
  bare: [],
  replicatedRedis: [REDIS_SERVER],
  memoryRedis: [REDIS_SERVER],
  tlsRedis: [REDIS_SERVER],
  etcd: ["etcd"],
};

/** Starts each peer when a row first needs it, and stops them all at the end. */
export class PeerSet {
  readonly #folder: string;
  readonly #starters: Starters;
  readonly #running = new Map<PeerName, Peer>();
  readonly #versions = new Map<string, string>();
  #startCount = 0;
  #closed = false;

  /** The peers keep their data below `folder`, which determines the disk that is measured. */
  constructor(folder: string, starters: Partial<Starters> = {}) {
    this.#folder = folder;
    this.#starters = { ...usualStarters, ...starters };
  }

  /** The programs that are not installed. */
  missingPrograms(name: PeerName): readonly string[] {
    return programs[name].filter((program) => versionOf(program) === null);
  }

  /** Throws BenchError if the peer has exited or does not start, or if the set is closed. */
  async get(name: PeerName): Promise<Peer> {
    if (this.#closed) {
      throw new BenchError("stopped");
    }
    const running = this.#running.get(name);
    if (running !== undefined) {
      running.assertRunning();
      await running.followLeader?.();
      return running;
    }
    const peer = await this.#starters[name](this.newFolder(name));
    this.#running.set(name, peer);
    this.#versions.set(peer.name, peer.version);
    return peer;
  }

  /** An empty folder on the disk that is measured. */
  newFolder(name: string): string {
    const folder = join(this.#folder, `${name}-${this.#startCount++}`);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    return folder;
  }

  /** Stops all other peers, so that idle servers do not disturb the measurement. */
  async stopAllBut(names: readonly PeerName[]): Promise<void> {
    const ending = [...this.#running].filter(([name]) => !names.includes(name));
    for (const [name] of ending) {
      this.#running.delete(name);
    }
    await Promise.all(ending.map(([, peer]) => peer.stop()));
  }

  /** Stops all peers. A row that asks for one afterwards fails, which ends the run. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.stopAllBut([]);
  }

  /** The name and version of every peer that has run. */
  versions(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#versions);
  }
}
