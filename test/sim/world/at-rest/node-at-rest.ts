/** Encryption at rest for one simulated node: its keys across restarts, and the re-encryption of its files. */
import type {
  SnapshotFiles,
  AtRestKeys,
  ColdFiles,
  KeyedLogWriter,
  RandomBytes,
} from "@ferrite/storage";
import type { Replica } from "@ferrite/node/simulation";
import type { Canary } from "../canary.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { VirtualDisk } from "../virtual-disk.ts";
import { SimKeyring, type KeyringHome } from "./keyring.ts";
import { SimRewriting } from "./rewriting.ts";

export interface NodeAtRestOptions {
  readonly nodeId: string;
  readonly disk: VirtualDisk;
  /** The node's data directory, which holds the keyring, `log/`, `snapshots/` and `cold/`. */
  readonly directory: string;
  readonly prng: Prng;
  readonly canary: Canary;
  readonly isDiskFault: (error: unknown) => boolean;
}

/** The parts of a running process that re-encryption needs. */
export interface AttachedLife {
  readonly log: KeyedLogWriter;
  readonly snapshots: SnapshotFiles;
  readonly cold: ColdFiles;
  readonly replica: Replica;
  readonly schedule: Pick<Scheduler, "after">;
  readonly onFailed: (error: Error) => void;
}

/** Identifies a request for a segment salt by its length. Data keys and wrapping nonces are longer. */
const SALT_BYTES = 8;

export class NodeAtRest {
  /** Whether encryption is configured. It takes effect at the next start. */
  isWanted = false;
  /** Called before a file's key is rewrapped, so that faults can be injected. */
  onRewrap: () => void = () => {};
  onSettled: () => void = () => {};
  readonly #options: NodeAtRestOptions;
  #keyring: SimKeyring | null = null;
  #rewriting: SimRewriting | null = null;

  constructor(options: NodeAtRestOptions) {
    this.#options = options;
  }

  /** Seeded, so that a run is reproducible to the byte. */
  readonly randomBytes: RandomBytes = (count) => {
    const { prng, canary } = this.#options;
    const bytes = new Uint8Array(count);
    for (let at = 0; at < count; at++) bytes[at] = prng.nextUint32() >>> 24;
    return canary.reuseNonces && count === SALT_BYTES ? bytes.fill(5) : bytes;
  };

  /** Loads or durably creates the keys at a start. Returns null without encryption, and throws disk errors. */
  open(): AtRestKeys | null {
    const { directory, disk, nodeId, canary } = this.#options;
    this.#rewriting = null;
    const path = `${directory}/keyring`;
    const home: KeyringHome = { disk, path, nodeId, randomBytes: this.randomBytes };
    this.#keyring = SimKeyring.open(home);
    if (this.#keyring === null && this.isWanted) {
      const hasPlain = ["log", "snapshots", "cold"].some(
        (name) => disk.list(`${directory}/${name}`).length > 0,
      );
      this.#keyring = SimKeyring.create(home, hasPlain);
    }
    return canary.inTheClear ? null : this.keys();
  }

  /** Enables re-encryption in this process, and resumes any that an earlier process left unfinished. */
  attach(life: AttachedLife): void {
    const keyring = this.#keyring;
    if (keyring === null || this.#options.canary.inTheClear) return;
    const { disk, directory, isDiskFault } = this.#options;
    const rewriting = new SimRewriting({
      ...life,
      disk,
      directory,
      isDiskFault,
      randomBytes: this.randomBytes,
      keys: () => keyring.keys(),
      onRewrap: () => this.onRewrap(),
      onSettled: () => {
        if (keyring.isSettled) return;
        keyring.settle();
        life.log.useKeys(keyring.keys());
        life.snapshots.useKeys(keyring.keys());
        life.cold.useKeys(keyring.keys());
        this.onSettled();
      },
    });
    this.#rewriting = rewriting;
    if (!keyring.isSettled) rewriting.begin();
  }

  /** Called when the process stops or crashes. */
  detach(): void {
    this.#rewriting?.stop();
    this.#rewriting = null;
  }

  /** Rotates the node key. Returns false if the node is down, has too many keys or cannot write the keyring. */
  rotate(): boolean {
    const rewriting = this.#rewriting;
    if (rewriting === null) return false;
    try {
      if (!this.#keyring!.rotate()) return false;
    } catch (error) {
      // Nothing has changed. An operator would see the error and retry.
      if (this.#options.isDiskFault(error)) return false;
      throw error;
    }
    rewriting.begin();
    return true;
  }

  /** Returns null if nothing is encrypted. */
  keys(): AtRestKeys | null {
    return this.#keyring?.keys() ?? null;
  }

  /** Whether no file is left to re-encrypt. */
  get isSettled(): boolean {
    return this.#keyring === null || this.#keyring.isSettled || this.#options.canary.inTheClear;
  }

  /** Whether the node accepts only encrypted files. */
  get isSealed(): boolean {
    const keys = this.keys();
    return keys !== null && !keys.acceptsPlainFiles;
  }
}
