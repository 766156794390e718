/**
 * The wire format of the payloads of an open link. Raft's messages (raft-codec.ts) and forwarded batches are on the path
 * of every write, so they are encoded by hand. The body of a forward is the batch itself. `LAYOUTS` defines all others.
 */
import type { NodeId } from "@ferrite/raft";
import type { LeadershipOperation, PeerPayload } from "../../replica/transport.ts";
import { PROBE_SECRET_BYTES, type ProbeKey } from "../../../engine/membership/membership-ports.ts";
import { PeerError } from "../errors.ts";
import {
  BOOLEAN,
  COUNT,
  NODE_ID,
  REMAINING_BYTES,
  REMAINING_NODE_IDS,
  enumeration,
  type Field,
} from "./fields.ts";
import { FrameKind, GROUP_ID, type LinkEnds } from "./frame.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import { NODE_ID_BYTES } from "./node-id-bytes.ts";
import { raftBodyBytes, readRaftMessage, writeRaftMessage } from "./raft-codec.ts";
import { ANNOUNCED_CHUNK, SNAPSHOT_OFFER } from "./snapshot-codec.ts";

/** Sent only to peers whose hello has `probes`, because others do not know this frame kind. */
export type KeyPayload = { readonly kind: "probeKey" } & ProbeKey;

/** The payloads of an open link: messages between replicas, and the key for probe datagrams. */
export type LinkPayload = PeerPayload | KeyPayload;

const OPERATION_KIND = enumeration(["transfer", "stepDown", "cancel"]);
const NO_TARGET: NodeId = "00000000-0000-0000-0000-000000000000";

/** kind u8 | has target u8 | target, 16 bytes (zero without one) */
const OPERATION: Field<LeadershipOperation> = {
  size: () => 2 + NODE_ID_BYTES,
  write(writer, operation) {
    const target = operation.kind === "transfer" ? operation.target : null;
    OPERATION_KIND.write(writer, operation.kind);
    BOOLEAN.write(writer, target !== null);
    writer.nodeId(target ?? NO_TARGET);
  },
  read(reader, ends) {
    const kind = OPERATION_KIND.read(reader, ends);
    const hasTarget = reader.boolean();
    const id = reader.nodeId();
    return kind === "transfer" ? { kind, target: hasTarget ? id : null } : { kind };
  },
};

const PROBE_SECRET: Field<ProbeKey["secret"]> = {
  size: () => PROBE_SECRET_BYTES,
  write: (writer, secret) => writer.bytes(secret),
  // The key is long-lived, so copy it instead of retaining the received chunk.
  read: (reader) => Buffer.from(reader.bytes(PROBE_SECRET_BYTES)),
};

type TablePayload = Exclude<LinkPayload, { readonly kind: "raft" | "forward" }>;
type FieldsOf<Payload> = { [Name in Exclude<keyof Payload, "kind">]: Field<Payload[Name]> };
type Layouts = { [Payload in TablePayload as Payload["kind"]]: [FrameKind, FieldsOf<Payload>] };

/** The frame kind and the fields of each payload. The order of the fields is their order on the wire. */
const LAYOUTS: Layouts = {
  forwardRefused: [
    FrameKind.ForwardRefused,
    {
      incarnation: COUNT,
      sequence: COUNT,
      reason: enumeration(["notLeader", "busy", "noSpace", "gap"]),
    },
  ],
  copiesQuery: [
    FrameKind.CopiesQuery,
    { requestId: COUNT, index: COUNT, wanted: COUNT, timeoutMs: COUNT },
  ],
  copiesAnswer: [FrameKind.CopiesAnswer, { requestId: COUNT, count: COUNT }],
  settleQuery: [FrameKind.SettleQuery, { requestId: COUNT, index: COUNT }],
  settleAnswer: [FrameKind.SettleAnswer, { requestId: COUNT }],
  appliedQuery: [FrameKind.AppliedQuery, { index: COUNT }],
  appliedAnswer: [FrameKind.AppliedAnswer, { index: COUNT }],
  leadershipAsk: [
    FrameKind.LeadershipAsk,
    { requestId: COUNT, timeoutMs: COUNT, operation: OPERATION },
  ],
  leadershipAnswer: [
    FrameKind.LeadershipResponse,
    {
      requestId: COUNT,
      answer: enumeration(["accepted", "notLeader", "nobody", "underWay", "nothing"]),
    },
  ],
  snapshotAsk: [
    FrameKind.SnapshotAsk,
    { requestId: COUNT, minimumIndex: COUNT, to: NODE_ID, mayTake: BOOLEAN },
  ],
  snapshotOffer: [FrameKind.SnapshotOffer, { requestId: COUNT, offer: SNAPSHOT_OFFER }],
  chunkNotice: [FrameKind.ChunkNotice, { chunk: ANNOUNCED_CHUNK }],
  chunkRead: [
    FrameKind.ChunkRead,
    { requestId: COUNT, incarnation: COUNT, index: COUNT, offsetBytes: COUNT, lengthBytes: COUNT },
  ],
  chunkBytes: [FrameKind.ChunkBytes, { requestId: COUNT, data: REMAINING_BYTES }],
  segmentRead: [
    FrameKind.SegmentRead,
    {
      requestId: COUNT,
      id: COUNT,
      sizeBytes: COUNT,
      checksum: COUNT,
      offsetBytes: COUNT,
      lengthBytes: COUNT,
    },
  ],
  segmentBytes: [
    FrameKind.SegmentBytes,
    { requestId: COUNT, state: enumeration(["here", "missing", "dropped"]), data: REMAINING_BYTES },
  ],
  probeKey: [FrameKind.ProbeKey, { term: COUNT, serial: COUNT, secret: PROBE_SECRET }],
  memoryLimit: [FrameKind.MemoryLimit, { bytes: COUNT }],
  memoryCapacity: [FrameKind.MemoryCapacity, { bytes: COUNT }],
  popularValues: [FrameKind.PopularValues, { report: REMAINING_BYTES }],
  useQuestion: [FrameKind.UseQuestion, { requestId: COUNT, question: REMAINING_BYTES }],
  useAnswer: [FrameKind.UseAnswer, { requestId: COUNT, answer: REMAINING_BYTES }],
  messages: [FrameKind.Messages, { requestId: COUNT, bytes: REMAINING_BYTES }],
  receivers: [FrameKind.Receivers, { requestId: COUNT, bytes: REMAINING_BYTES }],
  subscriptionsAsk: [FrameKind.SubscriptionsAsk, { requestId: COUNT, bytes: REMAINING_BYTES }],
  subscriptionsTell: [FrameKind.SubscriptionsReply, { requestId: COUNT, bytes: REMAINING_BYTES }],
  wallClock: [FrameKind.WallClock, { wallMs: COUNT }],
  skipState: [
    FrameKind.SkipState,
    {
      index: COUNT,
      command: COUNT,
      state: enumeration(["pending", "applied", "voted", "skipped", "refused"]),
      wantsReply: BOOLEAN,
      members: REMAINING_NODE_IDS,
    },
  ],
  leaseRequest: [
    FrameKind.LeaseRequest,
    { incarnation: COUNT, sequence: COUNT, isRelease: BOOLEAN },
  ],
  leaseGrant: [
    FrameKind.LeaseGrant,
    { incarnation: COUNT, sequence: COUNT, index: COUNT, durationMs: COUNT },
  ],
};

/** A row of `LAYOUTS` without its types, prepared for iteration. */
interface Layout {
  readonly kind: string;
  readonly frameKind: FrameKind;
  readonly fields: readonly (readonly [name: string, field: Field<unknown>])[];
}

const LAYOUT_OF_KIND: Record<string, Layout> = {};
const LAYOUT_OF_FRAME = new Map<number, Layout>();
for (const [kind, [frameKind, fields]] of Object.entries(LAYOUTS)) {
  LAYOUT_OF_KIND[kind] = { kind, frameKind, fields: Object.entries<Field<unknown>>(fields) };
  LAYOUT_OF_FRAME.set(frameKind, LAYOUT_OF_KIND[kind]);
}

/** @throws PeerError notEncodable */
export function payloadBodyBytes(payload: LinkPayload): number {
  if (payload.kind === "raft") return raftBodyBytes(payload.message);
  if (payload.kind === "forward") return payload.batch.length;
  let bytes = 0;
  for (const [name, field] of LAYOUT_OF_KIND[payload.kind].fields) {
    bytes += field.size(Reflect.get(payload, name));
  }
  return bytes;
}

/** Appends the payload's frame. `bodyBytes` comes from `payloadBodyBytes`. */
export function writePayload(
  writer: FrameWriter,
  payload: LinkPayload,
  senderTimeMs: number,
  bodyBytes: number,
): void {
  if (payload.kind === "raft") {
    writeRaftMessage(writer, payload.message, senderTimeMs, bodyBytes);
  } else if (payload.kind === "forward") {
    writer.begin(FrameKind.Forward, GROUP_ID, senderTimeMs, bodyBytes, 0);
    writer.bytes(payload.batch);
  } else {
    const { frameKind, fields } = LAYOUT_OF_KIND[payload.kind];
    const [lastName, last] = fields[fields.length - 1];
    const dataBytes = last === REMAINING_BYTES ? last.size(Reflect.get(payload, lastName)) : 0;
    writer.begin(frameKind, GROUP_ID, senderTimeMs, bodyBytes, bodyBytes - dataBytes);
    for (const [name, field] of fields) field.write(writer, Reflect.get(payload, name));
  }
}

/**
 * Reads one frame's body, all of it.
 * @throws PeerError frameMalformed, frameUnknownKind
 */
export function readPayload(kind: number, reader: FrameReader, ends: LinkEnds): LinkPayload {
  const message = readRaftMessage(kind, reader, ends);
  const payload: LinkPayload =
    message === null ? readOther(kind, reader, ends) : { kind: "raft", message };
  reader.finish();
  return payload;
}

function readOther(kind: number, reader: FrameReader, ends: LinkEnds): LinkPayload {
  if (kind === FrameKind.Forward) {
    return { kind: "forward", batch: reader.bytes(reader.remainingBytes) };
  }
  const layout = LAYOUT_OF_FRAME.get(kind);
  if (layout === undefined) {
    throw new PeerError(
      "frameUnknownKind",
      `A frame is of kind ${kind}, which this version does not know.`,
    );
  }
  const payload: Record<string, unknown> = { kind: layout.kind };
  for (const [name, field] of layout.fields) payload[name] = field.read(reader, ends);
  return payload as TablePayload;
}
