/** Writes and reads a backup as a stream, without holding all of it in memory. */
import {
  randomBytes,
  createHmac,
  hkdfSync,
  scrypt,
  timingSafeEqual,
  type ScryptOptions,
} from "node:crypto";
import { promisify } from "node:util";
import { pipeline, Readable, type Duplex } from "node:stream";
import zlib from "node:zlib";
import {
  decodeBackupHeader,
  encodeBackupHeader,
  headerLength,
  PREFIX_BYTES,
  type BackupHeader,
  type BackupEncryption,
} from "./backup-header.ts";
import {
  ByteSource,
  BLOCK_BYTES,
  FRAME_BYTES,
  openFrames,
  salvageFrames,
  sealFrames,
  type FrameBinding,
} from "./frames.ts";
import { BackupError } from "../export/errors.ts";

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
  const hasBlocks = facts.kind === "segment" || facts.cold?.isInline === true;
  const header = encodeBackupHeader({
    ...facts,
    compression: "zstd",
    blockBytes: hasBlocks ? BLOCK_BYTES : undefined,
    encryption: sealed?.encryption ?? null,
    nonce: nonce.toString("base64"),
  });
  yield header.bytes;
  const binding = { key: sealed?.key ?? null, headerDigest: header.digest };
  yield* hasBlocks
    ? sealFrames(pieces, binding, { partBytes: BLOCK_BYTES, compress: zlib.zstdCompressSync })
    : sealFrames(through(pieces, zlib.createZstdCompress({ chunkSize: FRAME_BYTES })), binding);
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
    body: (secret, onHole = refuseHole) => readBody(source, header, digest, secret, onHole),
    close: () => source.close(),
  };
}

function refuseHole({ error }: Hole): never {
  throw error;
}

async function* readBody(
  source: ByteSource,
  header: BackupHeader,
  headerDigest: Buffer,
  secret: string | null,
  onHole: (hole: Hole) => void,
): AsyncGenerator<Buffer> {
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
  if (blockBytes === undefined) {
    try {
      const frames = openFrames(source, binding);
      const create = compression === "zstd" ? zlib.createZstdDecompress : zlib.createGunzip;
      yield* compression === "none" ? frames : through(frames, create({ chunkSize: FRAME_BYTES }));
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

/** An error in the source or the transform destroys the stream and is thrown to its reader. */
function through(pieces: AsyncIterable<Buffer>, stream: Duplex): AsyncIterable<Buffer> {
  return pipeline(Readable.from(pieces), stream, () => undefined) as AsyncIterable<Buffer>;
}

/*
 * Derives the key of an encrypted backup: scrypt stretches the secret, then HKDF combines the result with the backup's
 * nonce. An archive of many parts thus costs one scrypt run, yet each part has its own key and can number its frames
 * from 0.
 */

/** Takes 128 MiB and about a third of a second. */
const SCRYPT_COST = 2 ** 17;
const BLOCK_SIZE = 8;
const KEY_BYTES = 32;
const SALT_BYTES = 32;
const CHECK_BYTES = 8;
/** The cache of scrypt results can be small: a process writes with one salt and usually reads few others. */
const STRETCHED_MAX = 16;

const processSalt = randomBytes(SALT_BYTES);

export async function newBackupKey(
  secret: string,
  nonce: Buffer,
  ownSalt: Buffer = processSalt,
): Promise<{ readonly key: Buffer; readonly encryption: BackupEncryption }> {
  const key = keyOf(await stretch(secret, ownSalt, SCRYPT_COST), nonce);
  const encryption = {
    cipher: "aes-256-gcm",
    kdf: "scrypt-hkdf",
    cost: SCRYPT_COST,
    salt: ownSalt.toString("base64"),
    check: checkOf(key).toString("base64"),
  } as const;
  return { key, encryption };
}

/** A key for something other than encryption. It is the same for equal arguments. */
export async function derivedKey(secret: string, ownSalt: Buffer, use: string): Promise<Buffer> {
  const stretched = await stretch(secret, ownSalt, SCRYPT_COST);
  return Buffer.from(hkdfSync("sha256", stretched, ownSalt, `ferrite ${use}`, KEY_BYTES));
}

/** Null for a backup that is not encrypted. @throws BackupError KEY_NEEDED, WRONG_KEY */
export async function openBackupKey(
  { encryption, nonce }: BackupHeader,
  secret: string | null,
  name: string,
): Promise<Buffer | null> {
  if (encryption === null) return null;
  if (secret === null) {
    throw new BackupError("KEY_NEEDED", `${name} is encrypted: its key is needed`);
  }
  const key = await fittingKey(encryption, nonce, secret);
  if (key !== null) return key;
  throw new BackupError("WRONG_KEY", `${name} was encrypted with another key`);
}

export async function isEncryptedWith(
  { encryption, nonce }: BackupHeader,
  secret: string,
): Promise<boolean> {
  return encryption !== null && (await fittingKey(encryption, nonce, secret)) !== null;
}

async function fittingKey(
  encryption: BackupEncryption,
  nonce: string,
  secret: string,
): Promise<Buffer | null> {
  const { kdf, cost, check } = encryption;
  const stretched = await stretch(secret, Buffer.from(encryption.salt, "base64"), cost);
  // Backups with the older "scrypt" KDF have their own salt and no HKDF step.
  const key = kdf === "scrypt" ? stretched : keyOf(stretched, Buffer.from(nonce, "base64"));
  const expected = Buffer.from(check, "base64");
  return expected.length === CHECK_BYTES && timingSafeEqual(expected, checkOf(key)) ? key : null;
}

function keyOf(stretched: Buffer, nonce: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", stretched, nonce, "ferrite backup", KEY_BYTES));
}

function checkOf(key: Buffer): Buffer {
  return createHmac("sha256", key).update("ferrite backup key").digest().subarray(0, CHECK_BYTES);
}

const stretchedKeys = new Map<string, Promise<Buffer>>();

/** Runs scrypt, cached by secret, salt and cost. */
function stretch(secret: string, ownSalt: Buffer, cost: number): Promise<Buffer> {
  const name = createHmac("sha256", processSalt)
    .update(ownSalt)
    .update(`${cost} `)
    .update(secret)
    .digest("hex");
  const known = stretchedKeys.get(name);
  if (known !== undefined) return known;
  const [oldest] = stretchedKeys.keys();
  if (stretchedKeys.size >= STRETCHED_MAX && oldest !== undefined) stretchedKeys.delete(oldest);
  const options = { N: cost, r: BLOCK_SIZE, p: 1, maxmem: 256 * cost * BLOCK_SIZE };
  const derive = promisify<string, Buffer, number, ScryptOptions, Buffer>(scrypt);
  const stretched = derive(secret, ownSalt, KEY_BYTES, options);
  stretchedKeys.set(name, stretched);
  return stretched;
}
