/**
 * A simulated node's keys, in a file on its disk. As in production (packages/node/src/security/encryption-at-rest), a
 * new key is durable before its first use, and an old key is kept until no file needs it. The keyring itself is not
 * encrypted here.
 */
import {
  atRestKeyBytes,
  writeFileDurably,
  type AtRestKeys,
  type RandomBytes,
} from "@ferrite/storage";
import type { VirtualDisk } from "../virtual-disk.ts";

interface KeyringContents {
  readonly acceptsPlainFiles: boolean;
  readonly lastKeyId: number;
  /** Newest first. The first key is the current one. */
  readonly keys: readonly { readonly id: number; readonly hex: string }[];
}

export interface KeyringHome {
  readonly disk: VirtualDisk;
  readonly path: string;
  readonly nodeId: string;
  readonly randomBytes: RandomBytes;
}

/** As in production, files must be re-encrypted before more keys are added. */
const KEYS_MAX = 16;

export class SimKeyring {
  readonly #home: KeyringHome;
  #contents: KeyringContents;

  private constructor(home: KeyringHome, contents: KeyringContents) {
    this.#home = home;
    this.#contents = contents;
  }

  /** Loads the keyring from disk, or returns null if there is none. */
  static open(home: KeyringHome): SimKeyring | null {
    if (!home.disk.exists(home.path)) return null;
    const handle = home.disk.open(home.path, "read");
    const bytes = Buffer.alloc(handle.sizeBytes());
    handle.read(bytes, 0);
    handle.close();
    return new SimKeyring(home, JSON.parse(bytes.toString("latin1")) as KeyringContents);
  }

  /** Durably creates a keyring with one key. */
  static create(home: KeyringHome, acceptsPlainFiles: boolean): SimKeyring {
    const none = { acceptsPlainFiles, lastKeyId: 0, keys: [] };
    const keyring = new SimKeyring(home, none);
    keyring.rotate();
    return keyring;
  }

  get isSettled(): boolean {
    return this.#contents.keys.length === 1 && !this.#contents.acceptsPlainFiles;
  }

  keys(): AtRestKeys {
    const [current, ...older] = this.#contents.keys.map(({ id, hex }) => {
      return { id, bytes: Uint8Array.from(Buffer.from(hex, "hex")) };
    });
    const { acceptsPlainFiles } = this.#contents;
    return { nodeId: this.#home.nodeId, current, older, acceptsPlainFiles };
  }

  /** Adds a new current key, or returns false if there are too many. On a disk error it throws and changes nothing. */
  rotate(): boolean {
    const { keys, lastKeyId } = this.#contents;
    if (keys.length >= KEYS_MAX) return false;
    const id = lastKeyId + 1;
    const hex = Buffer.from(this.#home.randomBytes(atRestKeyBytes)).toString("hex");
    this.#replace({ ...this.#contents, lastKeyId: id, keys: [{ id, hex }, ...keys] });
    return true;
  }

  /** Drops the old keys once all files use the current one. On a disk error it throws and changes nothing. */
  settle(): void {
    const keys = this.#contents.keys.slice(0, 1);
    this.#replace({ ...this.#contents, acceptsPlainFiles: false, keys });
  }

  #replace(contents: KeyringContents): void {
    writeFileDurably(this.#home.disk, this.#home.path, Buffer.from(JSON.stringify(contents)));
    this.#contents = contents;
  }
}
