/** `disk-history.json` holds this node's latest starts, and what it has seen of its peers' disks (cluster/transport/disk-history.ts). */
import { randomUUID } from "node:crypto";
import { rename, writeFile } from "node:fs/promises";
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import { z } from "zod";
import {
  storedHistorySchema,
  withStart,
  type StoredHistory,
} from "../../../cluster/transport/disk-history.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import { StartError } from "../errors.ts";
import { readJsonFile, writeJsonFile } from "./json-file.ts";

const fileSchema = storedHistorySchema.extend({ format: z.literal(1), nodeId: z.uuid() });
const LOG_INTERVAL_MS = 600_000;

export interface HistoryOwner {
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  readonly nodeId: string;
  readonly incarnation: number;
  readonly logger: Logger;
}

export class HistoryFile {
  /** The contents at the start, including this start. */
  readonly initial: StoredHistory;
  readonly #owner: HistoryOwner;
  readonly #path: string;
  readonly #warnings = new LogLimiter(LOG_INTERVAL_MS);
  #next: StoredHistory | null = null;
  #written: Promise<void> = Promise.resolve();

  /** Durably records this start. */
  constructor(owner: HistoryOwner) {
    const { fileSystem, dataDirectory, incarnation } = owner;
    this.#owner = owner;
    this.#path = `${dataDirectory}/disk-history.json`;
    this.initial = withStart(this.#read(), { incarnation, token: randomUUID() });
    writeJsonFile(fileSystem, this.#path, this.#contents(this.initial));
  }

  /** Writes in the background, because a slow disk must not stall the event loop. */
  save(history: StoredHistory): void {
    if (this.#next === null) this.#written = this.#written.then(() => this.#write());
    this.#next = history;
  }

  close(): Promise<void> {
    return this.#written;
  }

  /** A node with a new ID may be in a new cluster, so it starts a new history. */
  #read(): StoredHistory | null {
    const { fileSystem, nodeId, logger } = this.#owner;
    if (!fileSystem.exists(this.#path)) return null;
    try {
      const stored = readJsonFile(fileSystem, this.#path, fileSchema);
      return stored.nodeId === nodeId ? stored : null;
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      const text = "the history of the members' disks is corrupt, and is collected again";
      logger.warn({ file: this.#path }, text);
      return null;
    }
  }

  #contents(history: StoredHistory): object {
    return { format: 1, nodeId: this.#owner.nodeId, ...history };
  }

  async #write(): Promise<void> {
    const text = `${JSON.stringify(this.#contents(this.#next!))}\n`;
    this.#next = null;
    const temporary = `${this.#path}.tmp`;
    try {
      await writeFile(temporary, text, { mode: 0o600, flush: true });
      await rename(temporary, this.#path);
    } catch (err) {
      const message =
        "the history of the members' disks cannot be saved, so after a restart this node may not notice a member's older copy";
      const passed = this.#warnings.pass(message, performance.now());
      if (passed !== null) this.#owner.logger.warn({ err, ...passed }, message);
    }
  }
}
