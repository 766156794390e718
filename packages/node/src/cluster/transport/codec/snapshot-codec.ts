/**
 * The wire format of snapshot chunks and of follower-served snapshot transfers. Numbers are 8-byte f64 unless stated otherwise:
 *
 *   chunk head      term | meta.index | meta.term | meta.sizeBytes | offset | lengthBytes | done u8 | configuration
 *   announced chunk source's id (16) | its incarnation | chunk head
 *   offer           state u8 | 0, none: nothing | 1, being taken: index
 *                   | 2, ready: incarnation | index | term | sizeBytes | configuration
 *   configuration   4 x count u16 | 16 bytes per id
 */
import type { Configuration, SnapshotChunk, SnapshotMeta } from "@ferrite/raft";
import type { DelegatedChunk, SnapshotOffer } from "../../replica/transport.ts";
import { PeerError } from "../errors.ts";
import { NODE_ID, enumeration, type Field } from "./fields.ts";
import type { LinkEnds } from "./frame.ts";
import { malformed, type FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { NODE_ID_BYTES, checkNodeId } from "./node-id-bytes.ts";

/** Four lists of at most this many ids; far more members than a Raft group can work with. */
export const CONFIGURATION_IDS_MAX = 256;
const CONFIGURATION_FIXED_BYTES = 8;
const CHUNK_FIXED_BYTES = 49;
const OFFER_STATE = enumeration(["none", "beingTaken", "ready"]);
const NO_DATA: Uint8Array = new Uint8Array(0);

// ---- Chunks -----------------------------------------------------------------------------------------------------

/** @throws PeerError notEncodable */
export function chunkHeadBytes(chunk: SnapshotChunk): number {
  return CHUNK_FIXED_BYTES + configurationBytes(chunk.meta.configuration);
}

/** Appends all of a chunk but its data. */
export function writeChunkHead(writer: FrameWriter, chunk: SnapshotChunk): void {
  writer.f64(chunk.term);
  writer.f64(chunk.meta.index);
  writer.f64(chunk.meta.term);
  writer.f64(chunk.meta.sizeBytes);
  writer.f64(chunk.offsetBytes);
  writer.f64(chunk.lengthBytes);
  writer.u8(chunk.done ? 1 : 0);
  writeConfiguration(writer, chunk.meta.configuration);
}

/** @throws PeerError frameMalformed */
export function readChunk(reader: FrameReader, ends: LinkEnds, term: number): SnapshotChunk {
  const head = readChunkHead(reader, ends, term);
  const data = reader.bytes(reader.remainingBytes);
  if (data.length !== head.lengthBytes) {
    throw malformed(`a part of ${data.length} bytes says that it has ${head.lengthBytes}`);
  }
  return { ...head, data };
}

function readChunkHead(reader: FrameReader, { from, to }: LinkEnds, term: number): SnapshotChunk {
  const index = reader.count();
  const metaTerm = reader.count();
  const sizeBytes = reader.count();
  const offsetBytes = reader.count();
  const lengthBytes = reader.count();
  const done = reader.boolean();
  const configuration = readConfiguration(reader);
  if (offsetBytes + lengthBytes > sizeBytes) {
    throw malformed(`${lengthBytes} bytes at ${offsetBytes} are beyond a snapshot of ${sizeBytes}`);
  }
  const meta = { index, term: metaTerm, configuration, sizeBytes };
  const place = { offsetBytes, lengthBytes, done };
  return { kind: "snapshotChunk", from, to, term, meta, ...place, data: NO_DATA };
}

// ---- Follower-served snapshots ----------------------------------------------------------------------------------

export const ANNOUNCED_CHUNK: Field<DelegatedChunk> = {
  size: (chunk) => NODE_ID.size(chunk.source.node) + 8 + chunkHeadBytes(chunk),
  write(writer, chunk) {
    writer.nodeId(chunk.source.node);
    writer.f64(chunk.source.incarnation);
    writeChunkHead(writer, chunk);
  },
  read(reader, ends) {
    const source = { node: reader.nodeId(), incarnation: reader.count() };
    return { ...readChunkHead(reader, ends, reader.count()), source };
  },
};

export const SNAPSHOT_OFFER: Field<SnapshotOffer> = {
  size(offer) {
    if (offer.state === "ready") return 1 + 32 + configurationBytes(offer.meta.configuration);
    return offer.state === "beingTaken" ? 1 + 8 : 1;
  },
  write(writer, offer) {
    OFFER_STATE.write(writer, offer.state);
    if (offer.state === "beingTaken") writer.f64(offer.index);
    if (offer.state !== "ready") return;
    writer.f64(offer.incarnation);
    writeMeta(writer, offer.meta);
  },
  read(reader, ends) {
    const state = OFFER_STATE.read(reader, ends);
    if (state === "none") return { state };
    if (state === "beingTaken") return { state, index: reader.count() };
    return { state, incarnation: reader.count(), meta: readMeta(reader) };
  },
};

function writeMeta(writer: FrameWriter, meta: SnapshotMeta): void {
  writer.f64(meta.index);
  writer.f64(meta.term);
  writer.f64(meta.sizeBytes);
  writeConfiguration(writer, meta.configuration);
}

function readMeta(reader: FrameReader): SnapshotMeta {
  const [index, term, sizeBytes] = [reader.count(), reader.count(), reader.count()];
  return { index, term, sizeBytes, configuration: readConfiguration(reader) };
}

// ---- Configurations ---------------------------------------------------------------------------------------------

function idListsOf({ voters, votersOutgoing, learners, learnersNext }: Configuration) {
  return [voters, votersOutgoing, learners, learnersNext];
}

function configurationBytes(configuration: Configuration): number {
  let total = CONFIGURATION_FIXED_BYTES;
  for (const ids of idListsOf(configuration)) {
    if (ids.length > CONFIGURATION_IDS_MAX) {
      throw new PeerError(
        "notEncodable",
        `${ids.length} ids are more than ${CONFIGURATION_IDS_MAX}.`,
      );
    }
    ids.forEach(checkNodeId);
    total += ids.length * NODE_ID_BYTES;
  }
  return total;
}

function writeConfiguration(writer: FrameWriter, configuration: Configuration): void {
  const lists = idListsOf(configuration);
  for (const ids of lists) {
    writer.u16(ids.length);
  }
  for (const id of lists.flat()) writer.nodeId(id);
}

function readConfiguration(reader: FrameReader): Configuration {
  const counts = [reader.u16(), reader.u16(), reader.u16(), reader.u16()];
  const [voters, votersOutgoing, learners, learnersNext] = counts.map((count) => {
    if (count > CONFIGURATION_IDS_MAX)
      throw malformed(`${count} ids are more than ${CONFIGURATION_IDS_MAX}`);
    return Array.from({ length: count }, () => reader.nodeId());
  });
  return { voters, votersOutgoing, learners, learnersNext };
}
