/** Streams a snapshot to `redis-cli --rdb`, converted as `ferrite export` converts it. */
import { setImmediate, setTimeout as delay } from "node:timers/promises";
import type { SnapshotMeta } from "@ferrite/raft";
import type { Logger } from "pino";
import type {
  BackupsView,
  RdbDownload,
  SendRdb,
} from "../../engine/commands/views/backups-view.ts";
import { ANY_REDIS } from "../../engine/rdb/target.ts";
import { OmissionCounts } from "./omissions.ts";
import { gather, type ReadSegment } from "./segment-reading.ts";
import { findOmissions, snapshotRdbPieces } from "./snapshot-rdb.ts";

const PIECE_BYTES = 256 * 1024;
/**
 * Free memory needed, as a multiple of the snapshot's size: collections are copied into a second keyspace until the
 * download ends, and each is copied once more while it is encoded. Cold values are not part of the snapshot, and only
 * one segment of them is in memory at a time.
 */
const MEMORY_FACTOR = 3;
/** A client that reads nothing for this long is disconnected. */
const STALL_MS_MAX = 60_000;
const POLL_MS = 5;

export interface RdbDownloadPorts {
  readonly backups: Pick<BackupsView, "begin" | "read" | "end">;
  readonly logger: Pick<Logger, "warn">;
  readonly freeMemoryBytes: () => number;
  /** Announces work that may block the event loop, so that the other members do not suspect a failure. */
  readonly mayBlock: () => void;
  readonly stallMsMax?: number;
}

/** A node serves one download at a time. */
export function rdbSender(ports: RdbDownloadPorts): SendRdb {
  let isSending = false;
  return (download, done) => {
    if (isSending) return done("ERR this node is already sending an RDB file; try again later");
    isSending = true;
    const finish = (errorText: string | null): void => {
      isSending = false;
      ports.backups.end(download.mark);
      done(errorText);
    };
    return void send(ports, download).then(finish, (error: unknown) => {
      ports.logger.warn({ err: error }, "an RDB download failed; the client's file is incomplete");
      download.client.close(false);
      finish(null);
    });
  };
}

async function send(ports: RdbDownloadPorts, download: RdbDownload): Promise<string | null> {
  const { client, mark, isWanted } = download;
  const reader = { hasGone: () => !isWanted() };
  const held = await new Promise<SnapshotMeta | string>((resolve) =>
    ports.backups.begin(mark, { isFresh: true, withSegments: true, reader }, resolve),
  );
  if (typeof held === "string") return held;
  if (held.sizeBytes * MEMORY_FACTOR > ports.freeMemoryBytes()) {
    return `OOM an RDB download needs ${MEMORY_FACTOR} times the size of the data in memory as free memory on the node; use \`ferrite export\` instead`;
  }
  const snapshot = (): AsyncGenerator<Buffer> => heldPieces(ports, mark, 0, held.sizeBytes);
  // Once the file has begun, `redis-cli` can no longer be told that it is incomplete.
  const omissions = new OmissionCounts();
  await findOmissions(snapshot(), { target: ANY_REDIS, onOmitted: omissions.add });
  if (omissions.text !== "") {
    return `ERR the RDB file would lack ${omissions.text}; \`ferrite export\` writes everything else, and \`ferrite backup\` everything`;
  }
  client.push(Buffer.from(`$EOF:${mark}\r\n`));
  const facts = new Map([
    ["ferrite-index", String(held.index)],
    ["ctime", String(Math.floor(Date.now() / 1000))],
  ]);
  const readSegment: ReadSegment = ({ sizeBytes }, startBytes) =>
    gather(heldPieces(ports, mark, held.sizeBytes + startBytes, sizeBytes), sizeBytes);
  const pieces = snapshotRdbPieces([{ snapshot: snapshot(), readSegment }], {
    target: ANY_REDIS,
    facts,
    onWritten: ports.mayBlock,
    onOmitted: () => {
      throw new Error("Redis cannot load a part of the snapshot");
    },
  });
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; at += PIECE_BYTES) {
      await drained(download, ports.stallMsMax ?? STALL_MS_MAX);
      client.push(piece.subarray(at, at + PIECE_BYTES));
    }
  }
  client.push(Buffer.from(mark));
  return null;
}

async function drained({ client, isWanted }: RdbDownload, stallMsMax: number): Promise<void> {
  await setImmediate();
  for (let waitedMs = 0; isWanted(); waitedMs += POLL_MS) {
    if (client.outputBufferBytes() <= PIECE_BYTES) return;
    if (waitedMs >= stallMsMax) throw new Error("the client has stopped reading");
    await delay(POLL_MS);
  }
  throw new Error("the client has disconnected or lost its permission");
}

async function* heldPieces(
  { backups, mayBlock }: RdbDownloadPorts,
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
    mayBlock();
    yield Buffer.from(bytes);
  }
}
