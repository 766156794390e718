/** Writes and reads a backup as a stream, without holding all of it in memory. */
import { randomBytes } from "node:crypto";
import { pipeline, Readable, type Duplex } from "node:stream";
import zlib from "node:zlib";
import {
  decodeBackupHeader,
  encodeBackupHeader,
  headerLength,
  PREFIX_BYTES,
  type BackupHeader,
} from "./backup-header.ts";
import { newBackupKey, openBackupKey } from "./backup-key.ts";
import { ByteSource } from "./byte-source.ts";
import { BackupError } from "../export/errors.ts";
import { openFrames, sealFrames, FRAME_BYTES } from "./frames.ts";

const HAS_ZSTD = typeof zlib.createZstdCompress === "function";
const GZIP = { level: 1, chunkSize: FRAME_BYTES };
const NONCE_BYTES = 16;

/** The header fields that the caller supplies. */
export type BackupFacts = Omit<BackupHeader, "compression" | "encryption" | "nonce">;

export interface BackupBody {
  readonly pieces: AsyncIterable<Buffer>;
  /** The passphrase, or null for an unencrypted backup. */
  readonly secret: string | null;
  /** The salt for scrypt. Default: a random one for this process. */
  readonly salt?: Buffer;
}

export async function* writeBackup(
  facts: BackupFacts,
  { pieces, secret, salt }: BackupBody,
): AsyncGenerator<Buffer> {
  const nonce = randomBytes(NONCE_BYTES);
  const sealed = secret === null ? null : await newBackupKey(secret, nonce, salt);
  const compression = COMPRESSION_DEFAULT;
  const header = encodeBackupHeader({
    ...facts,
    compression,
    encryption: sealed?.encryption ?? null,
    nonce: nonce.toString("base64"),
  });
  yield header.bytes;
  const binding = { key: sealed?.key ?? null, headerDigest: header.digest };
  yield* sealFrames(compressed(pieces, compression), binding);
}

export interface OpenBackup {
  readonly name: string;
  readonly header: BackupHeader;
  /** The uncompressed body. Corruption is reported by throwing during iteration. */
  body(secret: string | null): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** Reads only the header; the body is read on demand. @throws BackupError FOREIGN, NEWER, DAMAGED, CUT */
export async function openBackup(name: string, pieces: AsyncIterable<Buffer>): Promise<OpenBackup> {
  const source = new ByteSource(name, pieces);
  const prefix = await source.read(PREFIX_BYTES).catch((error: unknown) => {
    // A missing file or an unreachable store keeps its own error.
    if (!(error instanceof BackupError)) throw error;
    throw new BackupError("FOREIGN", `${name} is not a Ferrite backup`, { cause: error });
  });
  const rest = await source.read(headerLength(prefix, name));
  const { header, digest } = decodeBackupHeader(Buffer.concat([prefix, rest]), name);
  return {
    name,
    header,
    body: (secret) => readBody(source, { header, digest, secret }),
    close: () => source.close(),
  };
}

async function* readBody(
  source: ByteSource,
  from: {
    readonly header: BackupHeader;
    readonly digest: Buffer;
    readonly secret: string | null;
  },
): AsyncGenerator<Buffer> {
  const { header, digest: headerDigest, secret } = from;
  const key = await openBackupKey(header, secret, source.name);
  const bodyBytes = header.sizeBytes + (header.cold?.isInline === true ? header.cold.sizeBytes : 0);
  let sizeBytes = 0;
  const frames = openFrames(source, { key, headerDigest });
  for await (const bytes of decompressed(frames, header.compression)) {
    sizeBytes += bytes.length;
    // Stop at once, because a small crafted input can decompress to any size.
    if (sizeBytes > bodyBytes) break;
    yield bytes;
  }
  if (sizeBytes === bodyBytes) return;
  throw new BackupError(
    "DAMAGED",
    `${source.name} is corrupt: it holds ${sizeBytes > bodyBytes ? "more" : sizeBytes} ` +
      `bytes, and its header says ${bodyBytes}`,
  );
}

type Compression = BackupHeader["compression"];

const COMPRESSION_DEFAULT: Compression = HAS_ZSTD ? "zstd" : "gzip";

/** zstd where Node.js has it (22.15 and later), else gzip. */
function compressed(
  pieces: AsyncIterable<Buffer>,
  compression: Compression,
): AsyncIterable<Buffer> {
  if (compression === "none") return pieces;
  const stream =
    compression === "zstd"
      ? zlib.createZstdCompress({ chunkSize: FRAME_BYTES })
      : zlib.createGzip(GZIP);
  return through(pieces, stream);
}

/** @throws BackupError NO_ZSTD */
function decompressed(
  pieces: AsyncIterable<Buffer>,
  compression: Compression,
): AsyncIterable<Buffer> {
  if (compression === "none") return pieces;
  if (compression === "zstd" && !HAS_ZSTD) {
    throw new BackupError(
      "NO_ZSTD",
      `the backup is compressed by zstd, which Node.js ${process.versions.node} does not have: use 22.15 or later`,
    );
  }
  const options = { chunkSize: FRAME_BYTES };
  return through(
    pieces,
    compression === "zstd" ? zlib.createZstdDecompress(options) : zlib.createGunzip(options),
  );
}

/** An error in the source or the transform destroys the stream and is thrown to its reader. */
function through(pieces: AsyncIterable<Buffer>, stream: Duplex): AsyncIterable<Buffer> {
  return pipeline(Readable.from(pieces), stream, () => undefined) as AsyncIterable<Buffer>;
}
