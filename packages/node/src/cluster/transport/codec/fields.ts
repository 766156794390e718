/** The field types from which payload-codec.ts builds the layout of a frame's body. */
import type { NodeId } from "@ferrite/raft";
import { malformed, type FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type { LinkEnds } from "./frame.ts";
import { NODE_ID_BYTES, checkNodeId } from "./node-id-bytes.ts";

export interface Field<T> {
  /** @throws PeerError notEncodable */
  size(value: T): number;
  write(writer: FrameWriter, value: T): void;
  /** @throws PeerError frameMalformed */
  read(reader: FrameReader, ends: LinkEnds): T;
}

/** An f64 that holds an integer from 0 to 2^53 - 1. */
export const COUNT: Field<number> = {
  size: () => 8,
  write: (writer, value) => writer.f64(value),
  read: (reader) => reader.count(),
};

export const BOOLEAN: Field<boolean> = {
  size: () => 1,
  write: (writer, value) => writer.u8(value ? 1 : 0),
  read: (reader) => reader.boolean(),
};

export const NODE_ID: Field<NodeId> = {
  size(id) {
    checkNodeId(id);
    return NODE_ID_BYTES;
  },
  write: (writer, id) => writer.nodeId(id),
  read: (reader) => reader.nodeId(),
};

/** Node IDs up to the end of the frame. */
export const REMAINING_NODE_IDS: Field<readonly NodeId[]> = {
  size: (ids) => NODE_ID_BYTES * ids.length,
  write: (writer, ids) => ids.forEach((id) => writer.nodeId(id)),
  read: (reader) =>
    Array.from({ length: reader.remainingBytes / NODE_ID_BYTES }, () => reader.nodeId()),
};

/** Bytes up to the end of the frame. The writer needs no reserved space for them. */
export const REMAINING_BYTES: Field<Uint8Array> = {
  size: (bytes) => bytes.length,
  write: (writer, bytes) => writer.bytes(bytes),
  read: (reader) => reader.bytes(reader.remainingBytes),
};

/** One byte that holds the position in `values`, so only append to such a list. */
export function enumeration<const T extends string>(values: readonly T[]): Field<T> {
  return {
    size: () => 1,
    write: (writer, value) => writer.u8(values.indexOf(value)),
    read(reader) {
      const position = reader.u8();
      const value = values[position];
      if (value === undefined) throw malformed(`${position} is none of ${values.join(", ")}`);
      return value;
    },
  };
}
