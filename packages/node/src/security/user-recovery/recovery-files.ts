/**
 * The files through which `ferrite user recover` talks to a running node. Both are in the data directory and exist only
 * while the command runs.
 *
 *   user-recovery.<id>.request   { "name", "passwordHash", "createdAtMs" }, sealed if the node encrypts at rest
 *   user-recovery.<id>.reply     { "outcome": "created" | "reset", "warning"? } or { "outcome": "refused" | "unknown", "reason" }
 */
import { basename } from "node:path";
import { isSealed, openSealedBytes, sealBytes, type SealedFile } from "@ferrite/storage";
import { z } from "zod";
import type { SealingKeys } from "../authorization/file-sealing.ts";
import { requestRefused, type RequestChannel } from "../authorization/operator-requests.ts";
import type { Validated } from "../../platform/files/validated.ts";

export const RECOVERY_CHANNEL: RequestChannel = {
  kind: "user-recovery",
  command: "ferrite user recover",
  requirement: "version 0.2.0 or later",
  // Enough for the longest user name with every byte escaped.
  bytesMax: 8192,
};

export type RecoveryRequest = Validated<typeof requestSchema>;
const requestSchema = z.strictObject({
  name: z.string(),
  /** The salted form that the user table stores. */
  passwordHash: z.string(),
  createdAtMs: z.int(),
});

export type RecoveryReply = Validated<typeof replySchema>;
const replySchema = z.union([
  // `warning` names the shards that do not have the change yet.
  z.object({ outcome: z.enum(["created", "reset"]), warning: z.string().optional() }),
  z.object({ outcome: z.enum(["refused", "unknown"]), reason: z.string() }),
]);

export function encodeRequest(
  path: string,
  request: RecoveryRequest,
  atRest: SealingKeys | null,
): Uint8Array {
  const bytes = Buffer.from(JSON.stringify(request));
  return atRest === null ? bytes : sealBytes(atRest.keys(), sealedAs(path, atRest), bytes);
}

/** @throws AccessError, or StorageError if the request was encrypted with other keys */
export function decodeRequest(
  path: string,
  bytes: Uint8Array,
  atRest: SealingKeys | null,
): RecoveryRequest {
  if (atRest === null) return parse(requestSchema, path, bytes);
  // This check is needed because `openSealedBytes` accepts plaintext while the node is still encrypting its data
  // directory.
  if (!isSealed(bytes)) throw requestRefused(`${path} is not encrypted with this node's keys`);
  const file = { ...sealedAs(path, atRest), path };
  return parse(requestSchema, path, openSealedBytes(atRest.keys(), file, bytes));
}

/** @throws AccessError */
export function decodeReply(path: string, bytes: Uint8Array): RecoveryReply {
  return parse(replySchema, path, bytes);
}

function sealedAs(path: string, { clusterId }: SealingKeys): SealedFile {
  return { kind: "user-recovery", name: basename(path), clusterId };
}

function parse<T>(schema: z.ZodType<T>, path: string, bytes: Uint8Array): T {
  try {
    return schema.parse(JSON.parse(Buffer.from(bytes).toString()));
  } catch {
    // The parser's own message would quote the file.
    throw requestRefused(`${path} has a format that this version does not support`);
  }
}
