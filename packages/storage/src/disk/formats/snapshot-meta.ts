/** Snapshot metadata as MessagePack. Decoding validates every field, because MessagePack has no schema. */
import type { Configuration, SnapshotMeta } from "@ferrite/raft";
import { StorageError } from "../errors.ts";
import { nodeIdBytesMax } from "./record-contents.ts";
import { decodeMessagePack, encodeMessagePack } from "./message-pack.ts";

/** Enough for about a thousand members. */
export const snapshotMetaBytesMax = 64 * 1024;

/** Throws `limitExceeded` when it is longer than `snapshotMetaBytesMax`. */
export function encodeSnapshotMeta(meta: SnapshotMeta): Uint8Array {
  const { voters, votersOutgoing, learners, learnersNext } = meta.configuration;
  const bytes = encodeMessagePack({
    index: meta.index,
    term: meta.term,
    configuration: { voters, votersOutgoing, learners, learnersNext },
  });
  if (bytes.length > snapshotMetaBytesMax) {
    throw new StorageError(
      "limitExceeded",
      `The description of a snapshot has ${bytes.length} bytes; at most ${snapshotMetaBytesMax} are allowed`,
    );
  }
  return bytes;
}

/** Returns the metadata with `sizeBytes` set to 0, or null if it is malformed. */
export function decodeSnapshotMeta(bytes: Uint8Array): SnapshotMeta | null {
  let value: unknown;
  try {
    value = decodeMessagePack(bytes);
  } catch {
    // The decoder's error only says that the bytes are not MessagePack.
    return null;
  }
  if (!isRecord(value) || !isCount(value["index"]) || !isCount(value["term"])) {
    return null;
  }
  if (!isRecord(value["configuration"])) return null;
  const { voters, votersOutgoing, learners, learnersNext } = value["configuration"];
  const lists = { voters, votersOutgoing, learners, learnersNext };
  if (!Object.values(lists).every(areNodeIds)) return null;
  const configuration = lists as Configuration;
  return { index: value["index"], term: value["term"], configuration, sizeBytes: 0 };
}

function areNodeIds(value: unknown): boolean {
  return (
    Array.isArray(value) &&
    value.every((id) => typeof id === "string" && id.length > 0 && id.length <= nodeIdBytesMax)
  );
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
