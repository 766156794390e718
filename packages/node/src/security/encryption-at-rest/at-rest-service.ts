/**
 * Manages encryption at rest on a running node: holds the keys, rotates them, and brings every file under the current key.
 *
 * A new key is durable in the keyring before anything is encrypted with it. An old key is removed only after a scan has found
 * no file that needs it.
 */
import type { AtRestKeys } from "@ferrite/storage";
import { auditClient } from "../audit/audit-client.ts";
import type { AuditClient, AuditTrail, AuditEvent } from "../audit/audit-trail.ts";
import type { ClientView } from "../client/client-view.ts";
import type { AtRestStatus, AtRestView } from "./at-rest-view.ts";
import { countFiles, Rewriting, type DiskFile, type DiskFiles } from "./rewriting.ts";
import { AtRestError } from "./errors.ts";
import { settled, storageKeys, withNewKey, type OpenKeyring } from "./keyring.ts";
import type { KeySource } from "./key-source.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { auditEvent } from "../audit/events.ts";

/* Audit events for encryption at rest. They contain key names and IDs, never key material. */

/**
 * created: the first keyring was written. rewrap: the keyring was wrapped with the current key-encryption key.
 * rotate: a node key was added. settled: older node keys were dropped, and plaintext files are no longer accepted.
 */
export type AtRestAction = "created" | "rewrap" | "rotate" | "settled";

export function atRestChanged(change: {
  readonly action: AtRestAction;
  readonly client?: AuditClient | null;
  readonly before?: string;
  readonly after?: string;
  /** The reason for a failure. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { action, client, before, after, refusal } = change;
  const severity = refusal === undefined ? "notice" : "alert";
  const event = auditEvent("node", `at-rest.${action}`, severity, refusal);
  return { ...event, client: client ?? undefined, before, after };
}

/**
 * The interval between checks of the key-encryption key. A new first key in the key file triggers a rewrap. A missing key or an expired token
 * is reported while the node is still running, because the next startup would fail.
 */

export const KEY_WATCH_MS = 60_000;
/** Vault is checked less often, because each check is a request that appears in Vault's audit log. */
export const VAULT_WATCH_MS = 600_000;

export interface AtRestServiceParts {
  readonly keyring: OpenKeyring;
  /** The keyring was created during this startup. */
  readonly isNew: boolean;
  /** Returns the key source that the current settings name. @throws AtRestError */
  readonly source: () => KeySource;
  readonly logger: ServerLogger;
}

/** Dependencies that become available once the node has opened its storage and its audit log. */
export interface AttachedParts {
  readonly disk: DiskFiles;
  readonly audit: AuditTrail;
}

export class AtRestService implements AtRestView {
  readonly #parts: AtRestServiceParts;
  #attached: (AttachedParts & { readonly rewriting: Rewriting }) | null = null;
  #files: readonly DiskFile[] = [];
  #coldFiles: readonly DiskFile[] = [];
  #failure: string | null = null;
  #rewraps = 0;
  #rewrapFailures = 0;
  /** Serializes changes to the keyring. */
  #turn: Promise<unknown> = Promise.resolve();
  #sourceKind: AtRestStatus["source"];
  #isClosed = false;
  #watchTimer: NodeJS.Timeout | undefined;
  /** The error from the last check of the key-encryption key, or null. */
  #keyFailure: string | null = null;

  constructor(parts: AtRestServiceParts) {
    this.#parts = parts;
    this.#sourceKind = parts.source().kind;
  }

  /** Returns the current keys for the log, the snapshots and other encrypted files. */
  keys(): AtRestKeys {
    return storageKeys(this.#parts.keyring.contents);
  }

  get clusterId(): string {
    return this.#parts.keyring.contents.clusterId;
  }

  /** Starts keeping the files under the current key, and resumes any rewrite that an earlier process left unfinished. */
  attach(attached: AttachedParts): void {
    const { logger, isNew, keyring } = this.#parts;
    const rewriting = new Rewriting(attached.disk, () => this.keys(), {
      onLooked: (files, cold) => {
        this.#files = files;
        this.#coldFiles = cold;
      },
      onSettled: () => this.#settle(),
      onFailed: (error) => {
        if (this.#failure !== error.message) {
          logger.error({ err: error }, "files could not be re-encrypted and will be retried");
        }
        this.#failure = error.message;
      },
    });
    this.#attached = { ...attached, rewriting };
    if (isNew) {
      const after = `node key ${this.keys().current.id}, key-encryption key ${keyring.wrappingKeyId}`;
      attached.audit.record(atRestChanged({ action: "created", after }));
    }
    this.#look();
    if (this.#isUnsettled()) rewriting.begin();
    else void this.look();
    this.#watchKey();
  }

  status(): AtRestStatus {
    const { keys } = this.#parts.keyring.contents;
    return {
      enabled: true,
      source: this.#sourceKind,
      keyEncryptionKeyId: this.#parts.keyring.wrappingKeyId,
      nodeKeyIds: keys.map(({ id }) => id),
      isRewriting: this.#isUnsettled(),
      ...countFiles([...this.#files, ...this.#coldFiles], keys[0].id),
      failure: this.#failure,
      keyFailure: this.#keyFailure,
      rewraps: this.#rewraps,
      rewrapFailures: this.#rewrapFailures,
    };
  }

  async look(): Promise<AtRestStatus> {
    try {
      this.#look();
      this.#coldFiles = (await this.#attached?.disk.listCold()) ?? [];
    } catch (error) {
      this.#failure = (error as Error).message;
    }
    return this.status();
  }

  async rewrap(from: ClientView | null): Promise<string | null> {
    try {
      await this.#rewrap(from === null ? null : auditClient(from));
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Rechecks the key-encryption key when a signal requests a reload. Failures are logged. */
  async lookAtKey(): Promise<void> {
    if (this.#parts.keyring.wrappedBy === "vault") await this.rewrap(null);
    await this.#checkKey();
  }

  #watchKey(): void {
    if (this.#isClosed) return;
    const delayMs = this.#parts.keyring.wrappedBy === "vault" ? VAULT_WATCH_MS : KEY_WATCH_MS;
    const check = (): void => void this.#checkKey().then(() => this.#watchKey());
    this.#watchTimer = setTimeout(check, delayMs).unref();
  }

  /** Logs failures and never rejects. */
  async #checkKey(): Promise<void> {
    const { keyring, source, logger } = this.#parts;
    try {
      const from = source();
      const current = await from.currentKeyId();
      if (current === null) await keyring.prove(from);
      else if (current !== keyring.wrappingKeyId) await this.#rewrap(null);
      if (this.#keyFailure !== null) logger.info({}, "the key-encryption key can be used again");
      this.#keyFailure = null;
    } catch (error) {
      const { message } = error as Error;
      if (this.#keyFailure !== message) {
        logger.error(
          { err: error },
          "the key-encryption key cannot be used: the node keeps running, but could not restart",
        );
      }
      this.#keyFailure = message;
    }
  }

  #rewrap(client: AuditClient | null): Promise<void> {
    return this.#inTurn(async () => {
      const before = this.#parts.keyring.wrappingKeyId;
      try {
        const source = this.#parts.source();
        await this.#parts.keyring.rewrap(source);
        this.#sourceKind = source.kind;
        this.#rewraps += 1;
        const after = this.#parts.keyring.wrappingKeyId;
        this.#record({ action: "rewrap", client, before, after });
        this.#parts.logger.info({ before, after }, "rewrapped the keyring");
      } catch (error) {
        this.#rewrapFailures += 1;
        this.#refused("rewrap", error, { client, before });
        throw error;
      }
    });
  }

  rotate(from: ClientView | null): Promise<string | null> {
    const client = from === null ? null : auditClient(from);
    return this.#inTurn(() => {
      const { keyring, logger } = this.#parts;
      const before = idsOf(this.keys());
      try {
        const attached = this.#attached;
        if (attached === null) throw new AtRestError("NOT_NOW", "the node is still starting");
        keyring.replace(withNewKey(keyring.contents));
        const after = idsOf(this.keys());
        this.#record({ action: "rotate", client, before, after });
        logger.info({ before, after }, "made a new node key; files are rewritten");
        attached.rewriting.begin();
        return null;
      } catch (error) {
        return this.#refused("rotate", error, { client, before });
      }
    });
  }

  /** Stops any rewrite in progress. The next startup resumes it. */
  close(): void {
    this.#isClosed = true;
    this.#attached?.rewriting.stop();
    clearTimeout(this.#watchTimer);
  }

  #isUnsettled(): boolean {
    const { keys, acceptsPlainFiles } = this.#parts.keyring.contents;
    return keys.length > 1 || acceptsPlainFiles;
  }

  #look(): void {
    if (this.#attached !== null) this.#files = this.#attached.disk.list();
  }

  /** Called once every file uses the current key. Drops older keys and refuses plaintext from now on. Throws on a disk error. */
  #settle(): void {
    if (!this.#isUnsettled() || this.#isClosed) return;
    const { keyring, logger } = this.#parts;
    const before = describe(this.keys());
    keyring.replace(settled(keyring.contents));
    this.#failure = null;
    const after = describe(this.keys());
    this.#record({ action: "settled", before, after });
    logger.info({ before, after }, "every file is encrypted with the current node key");
    this.#attached?.disk.useKeys(this.keys());
  }

  #refused(
    action: "rewrap" | "rotate",
    error: unknown,
    facts: { readonly client: AuditClient | null; readonly before: string },
  ): string {
    const refusal = (error as Error).message;
    this.#record({ action, ...facts, refusal });
    this.#parts.logger.error(
      { err: error },
      `encryption at rest: ${action} failed; nothing was changed`,
    );
    return refusal;
  }

  #record(change: Parameters<typeof atRestChanged>[0]): void {
    this.#attached?.audit.record(atRestChanged(change));
  }

  #inTurn<T>(change: () => T | Promise<T>): Promise<T> {
    const turn = this.#turn.then(change);
    this.#turn = turn.catch(() => undefined);
    return turn;
  }
}

function idsOf(keys: AtRestKeys): string {
  return [keys.current, ...keys.older].map(({ id }) => id).join(" ");
}

function describe(keys: AtRestKeys): string {
  const plain = keys.acceptsPlainFiles ? ", files that are not encrypted are read" : "";
  return `node keys ${idsOf(keys)}${plain}`;
}
