/**
 * The frame format of peer links, inside TLS. Numbers are little-endian.
 *
 *   0        4      5      8        12             20
 *   +--------+------+------+--------+--------------+------------------
 *   | length | kind | zero | group  | sender time  | body
 *   |  u32   |  u8  |  u24 |  u32   |   f64, ms    | by kind
 *   +--------+------+------+--------+--------------+------------------
 *            |<---------------- length -----------------------------|
 *
 * `length` counts the bytes after it. `group` is the Raft group, currently always 0. `sender time` is the sender's logical clock.
 * Integers that may exceed 2^32 (terms, indexes, sequence numbers) are f64, which is exact up to 2^53 and cheaper to write in
 * JavaScript than a 64-bit integer.
 *
 * A frame has no sender or receiver field, so a node cannot impersonate another. The decoder fills in the IDs of the link's two
 * ends, which the certificates and hellos have authenticated.
 */
import type { NodeId } from "@ferrite/raft";

/**
 * The peer protocol version. Raise it when an existing frame changes; peers with another version are refused. A new frame kind needs no
 * new version if it is sent only to peers that announce support in their hello.
 */
export const PROTOCOL_VERSION = 4;

export const LENGTH_FIELD_BYTES = 4;
export const HEADER_BYTES = 20;
/**
 * The largest frame on an open link; longer ones are fragmented (fragment.ts). This bounds the delay that one frame causes for a
 * heartbeat, and what a receiver buffers besides the frame that it is reassembling.
 */
export const FRAGMENT_BYTES: number = 256 * 1024;
/** The only group there is today. */
export const GROUP_ID = 0;

/** The limit for hellos and refusals. It is small, so that an unauthenticated peer cannot use much memory. */
export const HANDSHAKE_FRAME_BYTES_MAX: number = 128 * 1024;
/** The default of `peer-frame-bytes-max`, which fits a log batch of 64 MiB and its framing. */
export const PEER_FRAME_BYTES_MAX_DEFAULT: number = 80 * 1024 * 1024;
/** The smallest setting that still lets the hello of a cluster through. */
export const PEER_FRAME_BYTES_MAX_LEAST: number = HANDSHAKE_FRAME_BYTES_MAX;

/** On the wire as one byte. Never reuse a number. */
export const FrameKind = {
  Hello: 1,
  Refusal: 2,
  Fragment: 3,

  PreVoteRequest: 16,
  VoteRequest: 17,
  PreVoteResponse: 18,
  VoteResponse: 19,
  Append: 20,
  AppendResponse: 21,
  Heartbeat: 22,
  HeartbeatResponse: 23,
  SnapshotChunk: 24,
  SnapshotResponse: 25,
  TimeoutNow: 26,
  ReadIndexRequest: 27,
  ReadIndexResponse: 28,

  Forward: 48,
  ForwardRefused: 49,
  CopiesQuery: 50,
  CopiesAnswer: 51,
  SettleQuery: 52,
  SettleAnswer: 53,
  AppliedQuery: 54,
  AppliedAnswer: 55,
  LeadershipAsk: 56,
  LeadershipResponse: 57,
  SnapshotAsk: 58,
  SnapshotOffer: 59,
  ChunkNotice: 60,
  ChunkRead: 61,
  ChunkBytes: 62,
  ProbeKey: 63,
  MemoryLimit: 64,
  UseQuestion: 65,
  UseAnswer: 66,
  Messages: 67,
  Receivers: 68,
  SubscriptionsAsk: 69,
  SubscriptionsReply: 70,
  WallClock: 71,
  PopularValues: 72,
  SkipState: 80,
  LeaseRequest: 81,
  LeaseGrant: 82,
  SegmentRead: 83,
  SegmentBytes: 84,
  MemoryCapacity: 85,
} as const;
export type FrameKind = (typeof FrameKind)[keyof typeof FrameKind];

/** The two ends of a link, which become `from` and `to` of each decoded message. */
export interface LinkEnds {
  readonly from: NodeId;
  readonly to: NodeId;
}
