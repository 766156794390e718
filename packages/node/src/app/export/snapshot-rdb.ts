/** Streams snapshots through the thread that converts them to an RDB file. */
import { on } from "node:events";
import type { Worker } from "node:worker_threads";
import type { ColdLocation } from "@ferrite/storage";
import { collectYoungGarbage } from "../../platform/os/full-gc.ts";
import { startWorker } from "../../platform/os/worker-thread.ts";
import { BackupError } from "./errors.ts";
import { refuseLost, type OnLost } from "./lost-values.ts";
import type { Omission } from "./omissions.ts";
import type { ConversionOptions, RdbPiece, RdbTotals } from "./rdb-conversion.ts";
import type { RdbRequest, RdbWork } from "./rdb-worker.ts";
import type { ReadSegment } from "./segment-reading.ts";

/** The conversion leaves many short-lived buffers, and only a collection of the young generation frees them. */
const YOUNG_GENERATION_MIB = 2;
/** Passing pieces on allocates so little on the heap that V8 would let tens of megabytes of them pile up. */
const REQUESTS_PER_COLLECTION = 32;

export interface SnapshotSource {
  readonly snapshot: AsyncIterable<Buffer>;
  /** See `StateSource`. */
  readonly readSegment: ReadSegment;
  readonly nodeFiles?: ColdLocation | undefined;
}

export interface RdbListener {
  /** Called before the piece that lacks it. */
  readonly onOmitted: (omission: Omission) => void;
  /** Default: throw. */
  readonly onLost?: OnLost;
  readonly onUsers?: (users: NonNullable<RdbPiece["users"]>) => void;
  /** Called before each piece. */
  readonly onTotals?: (totals: RdbTotals) => void;
}

/**
 * See `convertSnapshots`. A piece may be empty. The thread stops as soon as
 * the caller does. @throws BackupError, or KeyspaceError if a snapshot is truncated or corrupt
 */
export async function* snapshotRdbPieces(
  sources: Iterable<SnapshotSource> | AsyncIterable<SnapshotSource>,
  options: ConversionOptions,
  listener: RdbListener,
): AsyncGenerator<Buffer> {
  await using cleanUp = new AsyncDisposableStack();
  const workerData: RdbWork = { ...options, replied: new Int32Array(new SharedArrayBuffer(4)) };
  const worker = cleanUp.use(
    startWorker(import.meta.url, "./rdb-worker", {
      name: "ferrite-rdb",
      workerData,
      // The thread inherits the options of Node.js, which decide how it resolves the storage package.
      execArgv: undefined,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
    }),
  );
  const inputs = cleanUp.use(new Inputs(sources));
  let requests = 0;
  for await (const request of requestsOf(worker)) {
    if (++requests % REQUESTS_PER_COLLECTION === 0) collectYoungGarbage();
    if (request.kind === "end") return;
    worker.postMessage(request.kind === "piece" ? null : await inputs.replyTo(request), []);
    Atomics.store(workerData.replied, 0, 1);
    Atomics.notify(workerData.replied, 0);
    // The thread prepares the next piece meanwhile.
    if (request.kind === "piece") yield report(request.piece, listener);
  }
}

async function* requestsOf(worker: Worker): AsyncGenerator<RdbRequest> {
  try {
    for await (const [request] of on(worker, "message", { close: ["exit"] }))
      yield request as RdbRequest;
  } catch (error) {
    // An error keeps its fields on the way from another thread, but not its class.
    const { name, code, message } = error as BackupError;
    throw name === "BackupError" ? new BackupError(code, message) : error;
  }
  throw new Error("the thread that writes an RDB file exited unexpectedly");
}

/** Returns the piece's bytes. */
function report(piece: RdbPiece, listener: RdbListener): Buffer {
  const { onOmitted, onLost = refuseLost } = listener;
  const { bytes, omissions, lost, users, totals } = piece;
  // A Buffer arrives as a Uint8Array.
  for (const { kind, key } of omissions)
    onOmitted({ kind, key: key && { ...key, name: Buffer.from(key.name) } });
  for (const key of lost) onLost({ ...key, name: Buffer.from(key.name) });
  if (users !== undefined) listener.onUsers?.(users);
  listener.onTotals?.(totals);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

class Inputs {
  readonly #sources: AsyncGenerator<SnapshotSource>;
  #source: SnapshotSource | undefined;
  #snapshot: AsyncIterator<Buffer> | undefined;

  constructor(sources: Iterable<SnapshotSource> | AsyncIterable<SnapshotSource>) {
    this.#sources = (async function* () {
      yield* sources;
    })();
  }

  async replyTo(
    request: Extract<RdbRequest, { kind: "source" | "snapshot" | "segment" }>,
  ): Promise<object | null> {
    if (request.kind === "segment")
      return await this.#source!.readSegment(request.segment, request.startBytes);
    if (request.kind === "snapshot") return (await this.#snapshot!.next()).value ?? null;
    this.#source = (await this.#sources.next()).value;
    this.#snapshot = this.#source?.snapshot[Symbol.asyncIterator]();
    return this.#source === undefined ? null : { nodeFiles: this.#source.nodeFiles ?? null };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#snapshot?.return?.();
    await this.#sources.return(undefined);
  }
}
