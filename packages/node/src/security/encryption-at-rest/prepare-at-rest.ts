/**
 * Sets up encryption at rest during startup. The keyring is opened, or the key-encryption key is tested, before the node takes its
 * identity, so that a refused startup changes nothing.
 *
 *   prepareAtRest      checks that settings, keyring and files agree          writes nothing
 *   (identity, cluster)
 *   begin              checks the keyring's owner, or creates a keyring       before the log and snapshots are opened
 */
import type { FileSystem } from "@ferrite/storage";
import type { AtRestConfig } from "../../config/table/at-rest-settings.ts";
import { AtRestService } from "./at-rest-service.ts";
import { configuredSource, patiently } from "./configured-source.ts";
import { AtRestError } from "./errors.ts";
import { forgetKeyVariable } from "./local-wrap.ts";
import { keyringPath, OpenKeyring, probeSource, readKeyringFile, newKeyring } from "./keyring.ts";
import type { KeySource, WrapContext } from "./key-source.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";

export interface AtRestBoot {
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  /** Returns the current settings, because CONFIG SET may change the key source. */
  readonly config: () => AtRestConfig;
  /** Classifies the files in the data directory by their headers. */
  readonly findFiles: () => {
    /** The path of any one encrypted file, or null. */
    readonly encrypted: string | null;
    /** Whether a plaintext log segment, snapshot or file of cold values exists. */
    readonly hasPlain: boolean;
  };
  /** Returns the ID of the node that owns the directory, or null for a new directory. */
  readonly storedNodeId: () => string | null;
  readonly logger: ServerLogger;
}

export interface PreparedAtRest {
  /** To be called once node and cluster are known. @throws AtRestError */
  begin(context: WrapContext): Promise<AtRestService>;
}

/**
 * Returns null if encryption at rest is off.
 * @throws AtRestError before anything is created or changed
 */
export async function prepareAtRest(boot: AtRestBoot): Promise<PreparedAtRest | null> {
  const path = keyringPath(boot.dataDirectory);
  const file = readKeyringFile(boot.fileSystem, path);
  const found = boot.findFiles();
  if (!boot.config().atRestEncryption) {
    const evidence = file === null ? found.encrypted : path;
    if (evidence === null) return null;
    throw new AtRestError(
      "SWITCHED_OFF",
      `${evidence} is there, so this data directory is encrypted, but at-rest-encryption is no. Set it to yes, with the ` +
        "key-encryption key it was used with. There is no way back to plain files on the same directory: to leave " +
        "encryption, copy the keys into a new cluster. Nothing was changed",
    );
  }
  if (file === null && found.encrypted !== null) {
    throw new AtRestError(
      "KEYRING_MISSING",
      `${path} is missing, but ${found.encrypted} is encrypted: without the keyring it cannot be read. ` +
        "Put the file back from a copy of this data directory, or start with an empty one as a new " +
        "node. Nothing was changed",
    );
  }
  const source = rememberingSource(boot);
  forgetKeyVariable(process.env);
  const service = (keyring: OpenKeyring): AtRestService =>
    new AtRestService({ keyring, isNew: file === null, source, logger: boot.logger });
  const at = { fileSystem: boot.fileSystem, path };
  if (file === null) {
    await withRetries(boot, () => probeSource(source()));
    return {
      begin: async (context) => {
        const keyring = await withRetries(boot, () =>
          OpenKeyring.create(at, newKeyring(context, found.hasPlain), source()),
        );
        if (found.hasPlain) {
          boot.logger.info({}, "encryption at rest was switched on: what is on disk is rewritten");
        }
        return service(keyring);
      },
    };
  }
  const stored = boot.storedNodeId();
  if (stored !== null && stored !== file.nodeId) throw foreign(path, `node ${file.nodeId}`);
  const keyring = await withRetries(boot, () => OpenKeyring.open(at, file, source()));
  return {
    begin: (context) => {
      if (file.nodeId !== context.nodeId) throw foreign(path, `node ${file.nodeId}`);
      if (file.clusterId !== context.clusterId) throw foreign(path, `cluster ${file.clusterId}`);
      return Promise.resolve(service(keyring));
    },
  };
}

/** Returns a function that creates the key source from the current settings. Each distinct warning is logged only once. */
function rememberingSource(boot: AtRestBoot): () => KeySource {
  const reported = new Set<string>();
  const warn = (message: string): void => {
    if (reported.has(message)) return;
    reported.add(message);
    boot.logger.warn({}, message);
  };
  return () => configuredSource(boot.config(), warn);
}

function withRetries<T>(boot: AtRestBoot, run: () => Promise<T>): Promise<T> {
  return patiently(run, {
    waitMs: boot.config().atRestVaultWaitMs,
    monotonicNowMs: () => performance.now(),
    onWait: (error) => {
      boot.logger.warn({ reason: error.message }, "the start waits for the key-encryption key");
    },
  });
}

function foreign(path: string, whose: string): AtRestError {
  return new AtRestError(
    "KEYRING_FOREIGN",
    `${path} belongs to ${whose}: it was copied here. Put back the one of this data directory. Nothing was changed`,
  );
}
