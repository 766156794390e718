/** Streams a snapshot to `redis-cli --rdb` or to a replica, converted as `ferrite export` converts it. */
import { randomBytes } from "node:crypto";
import { setImmediate, setTimeout as delay } from "node:timers/promises";
import type { SnapshotMeta } from "@ferrite/raft";
import type { ColdLocation } from "@ferrite/storage";
import type { Logger } from "pino";
import { BACKUP_IDLE_MS, type Backups } from "../../cluster/replica/snapshots/backups.ts";
import type { ReplicaHandshake, SyncRequest } from "../../cluster/replica/replica-view.ts";
import { ANY_REDIS, FERRITE_IMPORT, type RdbTarget } from "../../engine/rdb/file-writer.ts";
import type { FeedRecord } from "../../engine/state-machine/feed/change-feed.ts";
import { OmissionCounts, findOmissions, type Omission } from "./omissions.ts";
import { snapshotRdbPieces } from "./snapshot-rdb.ts";
import { gather, type ReadSegment } from "./segment-reading.ts";
import { keyspaceStart, stateHeader } from "./state-head.ts";

const PIECE_BYTES = 256 * 1024;
/** A client that reads nothing for this long is disconnected. */
const STALL_MS_MAX = 60_000;
const POLL_MS = 5;
const MARK_BYTES = 20;

export interface RdbDownloadPorts {
  readonly backups: Pick<Backups, "begin" | "read" | "end">;
  readonly logger: Pick<Logger, "warn">;
  readonly freeMemoryBytes: () => number;
  /** The folder for the temporary file of a conversion. */
  readonly temporary: string;
  /** The node's files of cold values. */
  readonly coldLocation: () => ColdLocation | undefined;
  readonly stallMsMax?: number;
}

export interface RdbDownload extends Pick<SyncRequest, "client" | "handshake" | "isWanted"> {
  /** Called before the first byte is sent, with the position of the snapshot in the replication stream. */
  readonly onStart: (feed: FeedRecord | undefined) => void;
  /** Only a replica gets a file that lacks something, and only with `repl-allow-incomplete`. */
  readonly onOmitted: (omission: Omission) => void;
}

/** The message is meant for the client. */
export class SyncRefused extends Error {
  override readonly name: string = "SyncRefused";
}

/** The client would get a copy that lacks data. */
export class IncompleteCopy extends SyncRefused {
  override readonly name: string = "IncompleteCopy";

  constructor(lacking: string, { wantsStream }: ReplicaHandshake) {
    super(
      wantsStream
        ? `the replica would lack ${lacking}; set repl-allow-incomplete to accept that, repl-json if it has the JSON module, or repl-redis-version if it is newer than that`
        : `ERR the RDB file would lack ${lacking}; \`ferrite export\` writes everything else, and \`ferrite backup\` everything`,
    );
  }
}

/** A node serves one download at a time. */
export class RdbSender {
  readonly #ports: RdbDownloadPorts;
  #isSending = false;

  constructor(ports: RdbDownloadPorts) {
    this.#ports = ports;
  }

  /** @throws SyncRefused, or the error that has interrupted the file */
  async send(download: RdbDownload): Promise<void> {
    if (this.#isSending)
      throw new SyncRefused("ERR this node is already sending an RDB file; try again later");
    this.#isSending = true;
    const name = randomBytes(MARK_BYTES).toString("hex");
    try {
      await send(this.#ports, download, name);
    } finally {
      this.#isSending = false;
      this.#ports.backups.end(name);
    }
  }
}

async function send(ports: RdbDownloadPorts, download: RdbDownload, name: string): Promise<void> {
  const { client, handshake, isWanted } = download;
  const reader = { hasGone: () => false };
  const held = await new Promise<SnapshotMeta | string>((resolve) =>
    ports.backups.begin(name, { isFresh: true, withSegments: true, reader }, resolve),
  );
  if (typeof held === "string") throw new SyncRefused(held);
  const read = (startBytes: number, sizeBytes: number): Promise<Buffer> =>
    gather(heldPieces(ports, name, startBytes, sizeBytes), sizeBytes);
  const snapshot = (): AsyncGenerator<Buffer> => heldPieces(ports, name, 0, held.sizeBytes);
  const headerEnd = keyspaceStart(await read(0, 4))!;
  const { feed } = stateHeader(await read(0, headerEnd), headerEnd);
  const lacksJson = handshake.wantsStream && feed?.hasJson !== true;
  const target = { ...targetOf(handshake), lacksJson };
  const mayOmit = handshake.wantsStream && feed?.allowsOmissions === true;
  const omissions = new OmissionCounts();
  // Once the file has begun, the client can no longer be told why it ends.
  if (!mayOmit && !handshake.isFerrite && handshake.parts.includes("keys"))
    await findOmissions(snapshot(), target, omissions.add);
  if (omissions.text !== "") throw new IncompleteCopy(omissions.text, handshake);
  const refuse = (omission: Omission): never => {
    omissions.add(omission);
    throw new IncompleteCopy(omissions.text, handshake);
  };
  const facts = new Map([
    ["ferrite-index", String(held.index)],
    ["ctime", String(Math.floor(Date.now() / 1000))],
  ]);
  const readSegment: ReadSegment = ({ sizeBytes }, at) => read(held.sizeBytes + at, sizeBytes);
  const { temporary } = ports;
  const options = {
    target,
    facts,
    temporary,
    keepsAlive: true,
    parts: handshake.parts,
    freeMemoryBytes: ports.freeMemoryBytes(),
  };
  const file = (onOmitted: RdbDownload["onOmitted"]): AsyncGenerator<Buffer> => {
    const source = { snapshot: snapshot(), readSegment, nodeFiles: ports.coldLocation() };
    return snapshotRdbPieces([source], options, { onOmitted });
  };
  let readAtMs = performance.now();
  const awaitRoom = async (): Promise<void> => {
    if (performance.now() - readAtMs > BACKUP_IDLE_MS / 10) {
      // The thread reads the segments in place, and the node would release the files of a backup that is not read.
      await read(0, 1);
      readAtMs = performance.now();
    }
    if (!(await drained(client, isWanted, ports)))
      throw new Error("the client has disconnected or lost its permission");
  };
  // For a client that needs the length first, the snapshot is converted twice, so that the file is never held.
  let lengthBytes = 0;
  for await (const piece of handshake.readsMark ? [] : file(() => undefined)) {
    lengthBytes += piece.length;
    await awaitRoom();
  }
  const mark = randomBytes(MARK_BYTES).toString("hex");
  let isFirst = true;
  for await (const piece of file(mayOmit ? download.onOmitted : refuse)) {
    if (isFirst) {
      download.onStart(feed);
      client.push(Buffer.from(handshake.readsMark ? `$EOF:${mark}\r\n` : `$${lengthBytes}\r\n`));
      isFirst = false;
    }
    for (let at = 0; at < piece.length; at += PIECE_BYTES) {
      await awaitRoom();
      client.push(piece.subarray(at, at + PIECE_BYTES));
    }
  }
  if (handshake.readsMark) client.push(Buffer.from(mark));
}

/** A server that cannot read a downloaded file refuses it, but a replica skips the commands that it does not know. */
export function targetOf(handshake: ReplicaHandshake): RdbTarget {
  const { isFerrite, wantsStream, valkeyVersion, redisVersion } = handshake;
  if (isFerrite) return FERRITE_IMPORT;
  if (valkeyVersion === null && !wantsStream) return ANY_REDIS;
  const [major, minor] = (valkeyVersion ?? redisVersion).split(".").map(Number);
  return { server: valkeyVersion === null ? "redis" : "valkey", version: major * 100 + minor };
}

/** Waits until the client has room for another piece. Returns false if `isWanted` does. @throws if the client stops reading */
export async function drained(
  client: SyncRequest["client"],
  isWanted: () => boolean,
  { stallMsMax = STALL_MS_MAX }: RdbDownloadPorts,
): Promise<boolean> {
  await setImmediate();
  for (let waitedMs = 0; isWanted(); waitedMs += POLL_MS) {
    if (client.outputBufferBytes() <= PIECE_BYTES) return true;
    if (waitedMs >= stallMsMax) throw new Error("the client has stopped reading");
    await delay(POLL_MS);
  }
  return false;
}

async function* heldPieces(
  { backups }: RdbDownloadPorts,
  name: string,
  startBytes: number,
  sizeBytes: number,
): AsyncGenerator<Buffer> {
  for (let at = 0; at < sizeBytes; at += PIECE_BYTES) {
    const range = { offsetBytes: startBytes + at, lengthBytes: PIECE_BYTES };
    const bytes = await new Promise<Uint8Array | string>((resolve) =>
      backups.read(name, range, resolve),
    );
    if (typeof bytes === "string") throw new Error(bytes);
    yield Buffer.from(bytes);
  }
}
