/** The real encryption service on a fake disk, whose file list shows the effect of re-encryption. */
import { randomBytes } from "node:crypto";
import { NodeFileSystem, type AtRestKeys, type ColdFile } from "@ferrite/storage";
import { onTestFinished, vi } from "vitest";
import { AtRestService } from "../../../src/security/encryption-at-rest/at-rest-service.ts";
import type { DiskFile, DiskFiles } from "../../../src/security/encryption-at-rest/rewriting.ts";
import { GivenKey } from "../../../src/security/encryption-at-rest/local-wrap.ts";
import {
  keyringPath,
  OpenKeyring,
  readKeyringFile,
  newKeyring,
  type Keyring,
} from "../../../src/security/encryption-at-rest/keyring.ts";
import type { KeySource } from "../../../src/security/encryption-at-rest/key-source.ts";
import type { AuditEvent } from "../../../src/security/audit/audit-trail.ts";
import { temporaryDirectory } from "../authorization/temporary-directory.ts";

export const CONTEXT = { nodeId: "node-1", clusterId: "cluster-1" };

export function newSource(): GivenKey {
  return new GivenKey(randomBytes(32).toString("base64"));
}

export class FakeDisk implements DiskFiles {
  files: DiskFile[] = [];
  readonly calls: string[] = [];
  keys: AtRestKeys | null = null;
  isBusy = false;
  failure: Error | null = null;

  /** Adds a file with this node key, or a plaintext file for null. */
  add(path: string, nodeKeyId: number | null): void {
    const nodeKeyIds = nodeKeyId === null ? [] : [nodeKeyId];
    this.files.push({ path, sizeBytes: 100, encrypted: nodeKeyId !== null, nodeKeyIds });
  }

  useKeys(keys: AtRestKeys): void {
    this.keys = keys;
    this.calls.push(`useKeys ${[keys.current, ...keys.older].map(({ id }) => id).join(" ")}`);
  }

  roll(): Promise<void> {
    this.calls.push("roll");
    return Promise.resolve();
  }

  list(): readonly DiskFile[] {
    if (this.failure !== null) throw this.failure;
    return [...this.files];
  }

  listCold(): Promise<readonly ColdFile[]> {
    return Promise.resolve([]);
  }

  encryptCold(): Promise<void> {
    return Promise.reject(new Error("this disk has no cold values"));
  }

  hasEarlierWork(): boolean {
    return this.isBusy;
  }

  rewrap(files: readonly DiskFile[], keys: AtRestKeys): Promise<void> {
    this.calls.push(`rewrap ${files.map(({ path }) => path).join(" ")}`);
    const paths = new Set(files.map(({ path }) => path));
    this.files = this.files.map((file) =>
      paths.has(file.path) ? { ...file, nodeKeyIds: [keys.current.id] } : file,
    );
    return Promise.resolve();
  }

  renew(plain: readonly DiskFile[]): void {
    this.calls.push(`renew ${plain.map(({ path }) => path).join(" ")}`);
    this.files = this.files.filter((file) => file.encrypted);
  }
}

export class ServiceWorld {
  readonly disk: FakeDisk = new FakeDisk();
  readonly events: AuditEvent[] = [];
  readonly logged: string[] = [];
  readonly path: string = keyringPath(temporaryDirectory());
  source: KeySource = newSource();
  service!: AtRestService;
  keyring!: OpenKeyring;

  /** Creates a node with its first keyring, on fake timers. */
  static async create(acceptsPlainFiles = false): Promise<ServiceWorld> {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const world = new ServiceWorld();
    const at = { fileSystem: new NodeFileSystem(), path: world.path };
    world.keyring = await OpenKeyring.create(
      at,
      newKeyring(CONTEXT, acceptsPlainFiles),
      world.source,
    );
    world.start(true);
    return world;
  }

  /** Restarts as after a crash: the keyring is reloaded and the disk is unchanged. */
  async restart(): Promise<void> {
    this.service.close();
    const fileSystem = new NodeFileSystem();
    const file = readKeyringFile(fileSystem, this.path);
    if (file === null) throw new Error("there is no keyring");
    this.keyring = await OpenKeyring.open({ fileSystem, path: this.path }, file, this.source);
    this.start(false);
  }

  attach(): void {
    this.service.attach({
      disk: this.disk,
      audit: { record: (event) => void this.events.push(event), refusal: () => null },
    });
  }

  /** Reads the keyring from its file. */
  async stored(): Promise<Keyring> {
    const fileSystem = new NodeFileSystem();
    const file = readKeyringFile(fileSystem, this.path);
    if (file === null) throw new Error("there is no keyring");
    return (await OpenKeyring.open({ fileSystem, path: this.path }, file, this.source)).contents;
  }

  get actions(): string[] {
    return this.events.map(({ action, outcome }) => `${action} ${outcome}`);
  }

  private start(isNew: boolean): void {
    const log = (_: object, message: string): void => void this.logged.push(message);
    this.service = new AtRestService({
      keyring: this.keyring,
      isNew,
      source: () => this.source,
      logger: { debug: log, info: log, warn: log, error: log },
    });
    const { service } = this;
    onTestFinished(() => service.close());
  }
}
