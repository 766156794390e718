/**
 * The simulator's entry point: the components of a node that run on a virtual clock, disk and network. Production code
 * never imports this file.
 */
import { PEER_FRAME_BYTES_MAX_DEFAULT } from "./cluster/transport/codec/frame.ts";
import { adoptEntries } from "./cluster/transport/codec/adopt-entries.ts";
import { FrameDecoder, type FrameSink } from "./cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "./cluster/transport/codec/frame-reader.ts";
import { FrameWriter } from "./cluster/transport/codec/frame-writer.ts";
import {
  payloadBodyBytes,
  readPayload,
  writePayload,
} from "./cluster/transport/codec/payload-codec.ts";
import type { PeerPayload } from "./cluster/replica/transport.ts";
import { EntryPool } from "./engine/state-machine/entry-pool.ts";

export { AclLog } from "./security/authorization/acl-log.ts";
export { createAccess, type Access } from "./security/authorization/create-access.ts";
export { SemanticCacheIndex } from "./search/semantic-cache/cache-index.ts";
export {
  cacheEntryKey,
  readCacheEntryKey,
  type CacheNamespace,
} from "./search/semantic-cache/cache-namespace.ts";
export type { SemanticCacheError } from "./search/semantic-cache/errors.ts";
export { isCurrent } from "./security/encryption-at-rest/rewriting.ts";
export { AuditOff } from "./security/audit/audit-service.ts";
export type { EvictionPolicy } from "./engine/commands/setting-declarations.ts";
export { commandCatalogue } from "./engine/commands/registry/catalogue.ts";
export { UNSUPPORTED_COMMANDS } from "./engine/commands/registry/unsupported-commands.ts";
export { SemanticCacheCounts } from "./server/http/semantic-cache/cache-counts.ts";
export {
  readNeighbourhood,
  readNewCacheEntry,
  readQuestion,
} from "./server/http/semantic-cache/cache-requests.ts";
export { SemanticCacheService } from "./server/http/semantic-cache/cache-service.ts";
export type {
  SemanticCacheBackend,
  CacheCaller,
} from "./server/http/semantic-cache/semantic-cache-backend.ts";
export { HttpError } from "./server/http/http-error.ts";
export { sha1 } from "./platform/os/sha1.ts";
export { ContinuousClock } from "./platform/os/continuous-clock.ts";
export type { EventLoop, LoopTimer } from "./platform/os/event-loop.ts";
export { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "./engine/feature-level.ts";
export { underWay, type MemberChange, type MemberRecord } from "./engine/membership/member.ts";
export type {
  JoinRequest,
  LinkedMembers,
  MemberLinks,
} from "./engine/membership/membership-ports.ts";
export { MembershipService } from "./engine/membership/membership-service.ts";
export { createCommandTable } from "./server/commands/all-commands.ts";
export type { CommandTable } from "./engine/commands/registry/table.ts";
export type { ReadCommand } from "./engine/commands/command.ts";
export type { Genesis, Member } from "./engine/membership/member.ts";
export {
  DEFAULT_REPLICA_LIMITS,
  initialConfiguration,
  type ReplicaLimits,
} from "./cluster/replica/options.ts";
export { BlockedWrite } from "./cluster/replica/blocking/blocked-write.ts";
export { Replica } from "./cluster/replica/replica.ts";
export { Ticker, tickingOf } from "./cluster/replica/rounds/ticker.ts";
export { inDatabase, readCommandRecord } from "./engine/state-machine/command-record.ts";
export {
  afterFinishing,
  afterRestart,
  NO_PROGRESS,
  type ApplyProgress,
} from "./cluster/replica/safe-mode/apply-progress.ts";
export {
  comparePositions,
  type CommandPosition,
} from "./cluster/replica/safe-mode/command-position.ts";
export { withoutCommand } from "./cluster/replica/safe-mode/logged-command.ts";
export { SafeMode } from "./cluster/replica/safe-mode/safe-mode.ts";
export { loadVotes, saveVotes } from "./app/startup/safe-mode/state-files.ts";
export { BatchKind, BatchReader } from "./engine/state-machine/batch.ts";
export { ReplicaError } from "./engine/state-machine/errors.ts";
export { readSpillParameters } from "./engine/state-machine/spills.ts";
export {
  distrustState,
  endDistrust,
  isStateDistrusted,
  noteCorruptSegment,
  takeCorruptSegment,
} from "./cluster/disk-repair/distrust.ts";
export { ColdTier, SegmentUnavailable } from "./cluster/replica/tiering/cold-tier.ts";
export { ReplayGate } from "./cluster/replica/tiering/replay-gate.ts";
export { replayOlderLog } from "./cluster/replica/backlog/older-log-replay.ts";
export { restoreSnapshot } from "./cluster/replica/snapshots/snapshot-installer.ts";
export { StateMachine } from "./engine/state-machine/state-machine.ts";
export type { ApplyListener } from "./engine/state-machine/apply-listener.ts";
export type {
  PeerPayload,
  SnapshotOffer,
  Transport,
  TransportEvents,
} from "./cluster/replica/transport.ts";
export type { UsersProposal } from "./engine/state-machine/internal-writes.ts";
export type { AccessPorts } from "./engine/state-machine/write-check.ts";
export type { WriteClient } from "./engine/state-machine/write-client.ts";
export type { ProcessFacts } from "./server/monitoring/process-facts.ts";
export { Argv } from "./engine/resp/argv.ts";
export { semanticCacheBackend } from "./app/startup/wiring/http-backends.ts";
export { accessPorts } from "./app/startup/boot/access-ports.ts";
export type { VectorReport, VectorRequest } from "./search/worker/vector-messages.ts";
export { VectorSpaces } from "./search/worker/vector-spaces.ts";
export { liveReplicaView, type LiveReplicaView } from "./app/startup/wiring/live-replica-view.ts";
export { Settings } from "./config/settings.ts";
export { AuthThrottle } from "./security/authentication/auth-throttle.ts";
export { Authenticator } from "./security/authentication/authenticator.ts";
export { PasswordHasher } from "./security/authentication/password-hasher.ts";
export type { Hashing } from "./security/authentication/hashing/hashing-service.ts";
export type { ByteStream } from "./server/redis/sockets/byte-stream.ts";
export { Readiness } from "./cluster/replica/readiness.ts";
export { RespServer } from "./server/redis/server.ts";
export { queryAllShards, shardPart } from "./cluster/shards/all-shards-query.ts";
export type { RequestHandler, ShardLinks, ShardRequest } from "./cluster/shards/shard-links.ts";
export { UNREACHABLE } from "./cluster/shards/shard-links.ts";
export { INCOMPLETE_AFTER_MS, OUT_OF_CONTACT_WAIT_MS } from "./cluster/shards/change-spreading.ts";
export { FIRST_CONTACT_MS } from "./cluster/shards/secondary-shard.ts";
export { BEHIND_AFTER_MS } from "./cluster/shards/shards-behind.ts";
export { ShardService } from "./cluster/shards/shard-service.ts";
export type { ShardOptions } from "./cluster/shards/shard-node.ts";
export type { CallOutcome } from "./cluster/shards/shards-view.ts";
export {
  isRepairing,
  lostSlots,
  type ShardChange,
  type SlotMap,
} from "./engine/shards/slot-map.ts";
export {
  commonSlots,
  countSlots,
  hasSlot,
  joinSlots,
  slotOf,
  withoutSlots,
  type SlotRanges,
} from "./engine/shards/slots.ts";
export { decodeShardWrite } from "./engine/state-machine/shards/shard-writes.ts";
export { ChunkPool } from "./engine/resp/chunk-pool.ts";
export { RespReply } from "./engine/resp/encoder.ts";

export { EntryPool, FrameWriter };

/** The parts of a payload's frame, as a socket would be given them. Pooled ones are retained until the caller releases them. */
export function encodePayload(payload: PeerPayload, writer: FrameWriter): readonly Uint8Array[] {
  writePayload(writer, payload, 0, payloadBodyBytes(payload));
  return writer.take();
}

/** Decodes one frame as a receiving node would. */
export function decodePayload(
  bytes: Buffer,
  ends: { readonly from: string; readonly to: string },
  pool: EntryPool,
): PeerPayload {
  const reader = new FrameReader();
  const payloads: PeerPayload[] = [];
  const sink: FrameSink = {
    onFrame: (header, buffer, start, end) => {
      reader.open(buffer, start, end);
      const payload = adoptEntries(readPayload(header.kind, reader, ends), pool);
      // The failure detector's key is not a payload for the replica.
      if (payload.kind !== "probeKey") payloads.push(payload);
    },
  };
  const decoder = new FrameDecoder(PEER_FRAME_BYTES_MAX_DEFAULT, sink, pool);
  // A frame that spans reads is gathered in a pooled buffer.
  const firstBytes = bytes.length < pool.bytesMin ? bytes.length : 1;
  decoder.push(bytes.subarray(0, firstBytes));
  decoder.push(bytes.subarray(firstBytes));
  const [payload] = payloads;
  if (payload === undefined) throw new RangeError("these bytes are not one frame");
  return payload;
}
export { readEventClasses } from "./engine/commands/key-event.ts";
export {
  DiskHistory,
  HISTORY_REPORT_MS,
  withStart,
  type StoredHistory,
} from "./cluster/transport/disk-history.ts";
