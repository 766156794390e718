/** Connects encryption at rest to a node: first its keys, then its log, snapshots and audit log. */
import {
  atRestInventory,
  coldFileNames,
  isEncryptedColdFile,
  type FileSystem,
} from "@ferrite/storage";
import type { AtRestService } from "../../../security/encryption-at-rest/at-rest-service.ts";
import { NodeDisk, placesIn } from "../../../security/encryption-at-rest/node-disk.ts";
import {
  prepareAtRest,
  type PreparedAtRest,
} from "../../../security/encryption-at-rest/prepare-at-rest.ts";
import { AT_REST_SOURCE_FIELDS } from "../../../config/table/at-rest-settings.ts";
import type { Settings } from "../../../config/settings.ts";
import { isLink } from "../../../platform/files/index.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type { RunningNode } from "./running-node.ts";
import type { NodeAccess } from "./node-access.ts";
import { storedIdentity } from "../identity/identity.ts";

/** Call before the identity is loaded. Returns null without encryption. @throws AtRestError, having changed nothing */
export async function prepareNodeAtRest(parts: {
  readonly settings: Settings;
  readonly fileSystem: FileSystem;
  readonly logger: ServerLogger;
}): Promise<PreparedAtRest | null> {
  const { settings, fileSystem, logger } = parts;
  const { dataDir } = settings.current();
  return await prepareAtRest({
    fileSystem,
    dataDirectory: dataDir,
    config: () => settings.current(),
    findFiles: () => {
      const places = placesIn(dataDir);
      const files: { readonly path: string; readonly encrypted: boolean }[] = [
        ...atRestInventory(fileSystem, places).files,
        // The newest file of cold values stands for all, because reading every header would delay each start.
        ...coldFileNames(fileSystem, places.coldDirectory)
          .slice(-1)
          .map((name) => `${places.coldDirectory}/${name}`)
          .map((path) => ({ path, encrypted: isEncryptedColdFile(fileSystem, path) })),
      ];
      const encrypted = files.find((file) => file.encrypted)?.path ?? null;
      return { encrypted, hasPlain: files.some((file) => !file.encrypted) };
    },
    storedNodeId: () => storedIdentity(fileSystem, dataDir)?.id ?? null,
    logger,
  });
}

/** Starts re-encrypting files after key changes, and rewraps the keyring when CONFIG SET changes the key source. */
export function attachAtRest(node: RunningNode, atRest: AtRestService, access: NodeAccess): void {
  const { settings, fileSystem, replica, audit, logger } = node;
  const aclFile = access.file.path;
  atRest.attach({
    audit,
    disk: new NodeDisk({
      fileSystem,
      dataDirectory: settings.current().dataDir,
      // A symbolic link, as Kubernetes mounts the file, is never encrypted.
      get sealedFiles() {
        return [...(isLink(aclFile) ? [] : [aclFile]), access.applied.path];
      },
      ...node.running.disk,
      state: {
        lastIndex: () => replica.core.lastIndex(),
        appliedIndex: () => replica.machine.appliedIndex,
        takeSnapshot: () => replica.snapshots.takeNow(),
      },
      onFailed: (error) => {
        logger.error({ err: error }, "a snapshot could not be re-encrypted and will be retried");
      },
    }),
  });
  settings.onChange((_, changed) => {
    if (AT_REST_SOURCE_FIELDS.some((field) => changed.has(field))) void atRest.rewrap(null);
  });
  node.parts.add("encryption keys", () => atRest.close());
}
