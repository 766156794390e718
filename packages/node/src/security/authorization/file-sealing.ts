/**
 * Encrypts (seals) the ACL file if encryption at rest is on. A plaintext file is always accepted, because operators write these
 * by hand. An encrypted file can be read only with its keys.
 */
import { isSealed, openSealedBytes, sealBytes, type AtRestKeys } from "@ferrite/storage";
import { AccessError } from "./errors.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { isLink } from "../../platform/files/index.ts";

const SEALED_HEADER_BYTES = 512;
/** The ciphertext is bound to a fixed name rather than to the path, so that `aclfile` can be moved. */
const SEALED_AS = { kind: "acl", name: "acl.conf" } as const;

export interface FileSealing {
  /** The number of bytes that `seal` adds. */
  readonly headerBytes: number;
  seal(contents: Uint8Array): Uint8Array;
  /** @throws an error whose message names the file and says what to do */
  open(path: string, stored: Uint8Array): Uint8Array;
}

/** The keys of a node that encrypts. */
export interface SealingKeys {
  readonly clusterId: string;
  keys(): AtRestKeys;
}

/** If `atRest` is null, files are written as plaintext and encrypted files are refused. */
export function fileSealing(
  atRest: SealingKeys | null,
  logger: Pick<ServerLogger, "warn">,
): FileSealing {
  return atRest === null ? PLAIN : sealed(atRest, logger);
}

const PLAIN: FileSealing = {
  headerBytes: 0,
  seal: (contents) => contents,
  open(path, stored) {
    if (!isSealed(stored)) return stored;
    throw new AccessError(
      "ACL_FILE_REFUSED",
      `${path} cannot be read: it is encrypted, and at-rest-encryption is no. Set it to yes, ` +
        "with the key-encryption key of the node that wrote the file, or write a new file from " +
        "the output of ACL LIST",
    );
  },
};

function sealed(atRest: SealingKeys, logger: Pick<ServerLogger, "warn">): FileSealing {
  const { clusterId } = atRest;
  return {
    headerBytes: SEALED_HEADER_BYTES,
    seal: (contents) => sealBytes(atRest.keys(), { ...SEALED_AS, clusterId }, contents),
    open(path, stored) {
      if (isSealed(stored)) {
        return openSealedBytes(atRest.keys(), { ...SEALED_AS, clusterId, path }, stored);
      }
      // ACL SAVE never writes through a symbolic link, so the warning's advice would not apply.
      if (isLink(path)) return stored;
      logger.warn(
        { file: path },
        "the ACL file is not encrypted, though at-rest-encryption is on; ACL SAVE encrypts it",
      );
      return stored;
    },
  };
}
