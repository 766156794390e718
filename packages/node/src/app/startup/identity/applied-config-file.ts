/**
 * `applied-config.json` holds the cluster-wide values that this node last started with, so that the next start can tell
 * an edited configuration from one that commands have overridden. Users are stored as hashes, and the file is encrypted
 * like the ACL file.
 */
import { isSealed, writeFileDurably, type FileSystem } from "@ferrite/storage";
import { readFileSync } from "node:fs";
import { z } from "zod";
import type { ConfiguredUsers } from "../../../security/authorization/changed-users.ts";
import type { FileSealing } from "../../../security/authorization/file-sealing.ts";
import { parseJsonFile } from "./json-file.ts";

export interface AppliedConfig {
  /** The settings that differ from their defaults, by name. */
  readonly settings: Readonly<Record<string, string>>;
  readonly users: ConfiguredUsers;
  /** The cluster's `appliedEdit` at that start. */
  readonly edit?: string | undefined;
}

const fingerprints = z.array(z.tuple([z.string(), z.string()]));
const appliedSchema = z.strictObject({
  format: z.literal(1),
  edit: z.string().optional(),
  settings: z.record(z.string(), z.string()),
  users: z.strictObject({
    aclFile: fingerprints,
    userLines: fingerprints,
    requirepass: fingerprints,
  }),
});

export class AppliedConfigFile {
  readonly path: string;
  readonly #fileSystem: FileSystem;
  readonly #sealing: FileSealing;
  /** Null until the node has completed a start. */
  current: AppliedConfig | null = null;

  /** @throws StartError DAMAGED_FILE */
  constructor(fileSystem: FileSystem, dataDirectory: string, sealing: FileSealing) {
    const path = `${dataDirectory}/applied-config.json`;
    this.path = path;
    this.#fileSystem = fileSystem;
    this.#sealing = sealing;
    if (!fileSystem.exists(path)) return;
    const stored = readFileSync(path);
    const bytes = isSealed(stored) ? Buffer.from(sealing.open(path, stored)) : stored;
    const { settings, users, edit } = parseJsonFile(path, bytes, appliedSchema);
    this.current = { settings, users, edit };
    if (sealing.headerBytes > 0 && !isSealed(stored)) this.#write(this.current);
  }

  /** Durable when it returns. An unchanged configuration needs no disk space. */
  save(applied: AppliedConfig): void {
    if (JSON.stringify(applied) === JSON.stringify(this.current)) return;
    this.#write(applied);
  }

  #write(applied: AppliedConfig): void {
    const text = `${JSON.stringify({ format: 1, ...applied })}\n`;
    writeFileDurably(this.#fileSystem, this.path, this.#sealing.seal(Buffer.from(text)));
    this.current = applied;
  }
}
