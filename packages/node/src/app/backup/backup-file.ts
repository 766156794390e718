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
import {
  BLOCK_BYTES,
  FRAME_BYTES,
  openFrames,
  salvageFrames,
  sealFrames,
  type FrameBinding,
} from "./frames.ts";

const HAS_ZSTD = typeof zlib.createZstdCompress === "function";
const GZIP = { level: 1, chunkSize: FRAME_BYTES };
const NONCE_BYTES = 16;

/** The header fields that the caller supplies. */
export type BackupFacts = Omit<BackupHeader, "compression" | "blockBytes" | "encryption" | "nonce">;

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
  const hasBlocks = facts.kind === "segment" || facts.cold?.isInline === true;
  const header = encodeBackupHeader({
    ...facts,
    compression,
    blockBytes: hasBlocks ? BLOCK_BYTES : undefined,
    encryption: sealed?.encryption ?? null,
    nonce: nonce.toString("base64"),
  });
  yield header.bytes;
  const binding = { key: sealed?.key ?? null, headerDigest: header.digest };
  yield* hasBlocks
    ? sealFrames(pieces, binding, { partBytes: BLOCK_BYTES, compress: compressBlock })
    : sealFrames(compressed(pieces, compression), binding);
}

/** A range of the uncompressed body that cannot be read. */
export interface Hole {
  readonly startBytes: number;
  readonly endBytes: number;
  readonly error: BackupError;
}

export interface OpenBackup {
  readonly name: string;
  readonly header: BackupHeader;
  /**
   * The uncompressed body. Corruption is reported by throwing during iteration. With `onHole`, it is reported there
   * instead, and zeros replace the unreadable range.
   */
  body(secret: string | null, onHole?: (hole: Hole) => void): AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** Reads only the header; the body is read on demand. @throws BackupError FOREIGN, NEWER, DAMAGED, CUT */
export async function openBackup(name: string, pieces: AsyncIterable<Buffer>): Promise<OpenBackup> {
  const source = new ByteSource(name, pieces);
  try {
    return await openSource(name, source);
  } catch (error) {
    await source.close();
    throw error;
  }
}

async function openSource(name: string, source: ByteSource): Promise<OpenBackup> {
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
    body: (secret, onHole = refuseHole) => readBody(source, { header, digest, secret }, onHole),
    close: () => source.close(),
  };
}

function refuseHole({ error }: Hole): never {
  throw error;
}

async function* readBody(
  source: ByteSource,
  from: {
    readonly header: BackupHeader;
    readonly digest: Buffer;
    readonly secret: string | null;
  },
  onHole: (hole: Hole) => void,
): AsyncGenerator<Buffer> {
  const { header, digest: headerDigest, secret } = from;
  const key = await openBackupKey(header, secret, source.name);
  const bodyBytes = header.sizeBytes + (header.cold?.isInline === true ? header.cold.sizeBytes : 0);
  const { blockBytes = bodyBytes } = header;
  let sizeBytes = 0;
  for await (const part of readParts(source, header, { key, headerDigest }, bodyBytes)) {
    if (part instanceof BackupError) {
      if (sizeBytes === bodyBytes) throw part;
      const endBytes = Math.min(sizeBytes + blockBytes, bodyBytes);
      onHole({ startBytes: sizeBytes, endBytes, error: part });
      for (; sizeBytes < endBytes; sizeBytes = Math.min(sizeBytes + FRAME_BYTES, endBytes)) {
        yield Buffer.alloc(Math.min(FRAME_BYTES, endBytes - sizeBytes));
      }
      continue;
    }
    sizeBytes += part.length;
    // Stop at once, because a small crafted input can decompress to any size.
    if (sizeBytes > bodyBytes) break;
    yield part;
  }
  if (sizeBytes === bodyBytes) return;
  throw new BackupError(
    "DAMAGED",
    `${source.name} is corrupt: it holds ${sizeBytes > bodyBytes ? "more" : sizeBytes} ` +
      `bytes, and its header says ${bodyBytes}`,
  );
}

/** An error stands for one block or, in a file without blocks, for the rest of the body. */
async function* readParts(
  source: ByteSource,
  { compression, blockBytes }: BackupHeader,
  binding: FrameBinding,
  bodyBytes: number,
): AsyncGenerator<Buffer | BackupError> {
  if (compression === "zstd" && !HAS_ZSTD) {
    throw new BackupError(
      "NO_ZSTD",
      `the backup is compressed by zstd, which Node.js ${process.versions.node} does not have: use 22.15 or later`,
    );
  }
  if (blockBytes === undefined) {
    try {
      yield* decompressed(openFrames(source, binding), compression);
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      yield error;
    }
    return;
  }
  const decompress = compression === "zstd" ? zlib.zstdDecompressSync : zlib.gunzipSync;
  // The spare byte of the chunk saves a second allocation.
  const options = { maxOutputLength: blockBytes, chunkSize: blockBytes + 1 };
  for await (const frame of salvageFrames(source, binding, Math.ceil(bodyBytes / blockBytes))) {
    yield frame instanceof BackupError ? frame : decompress(frame, options);
  }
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

function compressBlock(block: Buffer): Buffer {
  return HAS_ZSTD ? zlib.zstdCompressSync(block) : zlib.gzipSync(block, { level: GZIP.level });
}

function decompressed(
  pieces: AsyncIterable<Buffer>,
  compression: Compression,
): AsyncIterable<Buffer> {
  if (compression === "none") return pieces;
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
