/** zstd where Node.js has it (22.15 and later), else gzip. */
import { pipeline, Readable, type Duplex } from "node:stream";
import zlib from "node:zlib";
import type { BackupHeader } from "./backup-header.ts";
import { BackupError } from "../export/errors.ts";
import { FRAME_BYTES } from "./frames.ts";

type Compression = BackupHeader["compression"];

const HAS_ZSTD = typeof zlib.createZstdCompress === "function";
export const COMPRESSION_DEFAULT: Compression = HAS_ZSTD ? "zstd" : "gzip";

const GZIP = { level: 1, chunkSize: FRAME_BYTES };

export function compressed(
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
export function decompressed(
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

/** What goes wrong on either side ends the stream, and is thrown to who reads it. */
function through(pieces: AsyncIterable<Buffer>, stream: Duplex): AsyncIterable<Buffer> {
  return pipeline(Readable.from(pieces), stream, () => undefined) as AsyncIterable<Buffer>;
}
