/** The thread that converts snapshots to an RDB file. It asks for each input, and waits until each piece has been taken. */
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { ColdLocation, ColdSegment } from "@ferrite/storage";
import { limitDeadBuffers } from "../../platform/os/full-gc.ts";
import { convertSnapshots, type ConversionOptions, type RdbPiece } from "./rdb-conversion.ts";
import type { StateSource } from "./state-keys.ts";

export interface RdbWork extends ConversionOptions {
  /** The other thread sets this to 1 when it has posted a reply. */
  readonly replied: Int32Array;
}

export type RdbRequest =
  /** The reply is `{ nodeFiles }`, or null after the last source. */
  | { readonly kind: "source" }
  /** The reply is the next bytes, or null at the end. */
  | { readonly kind: "snapshot" }
  | { readonly kind: "segment"; readonly segment: ColdSegment; readonly startBytes: number }
  | { readonly kind: "piece"; readonly piece: RdbPiece }
  | { readonly kind: "end" };

const port = parentPort!;
const work = workerData as RdbWork;

function ask(request: RdbRequest): unknown {
  port.postMessage(request);
  limitDeadBuffers();
  Atomics.wait(work.replied, 0, 0);
  Atomics.store(work.replied, 0, 0);
  return receiveMessageOnPort(port)!.message;
}

function* repliesTo<Reply>(request: RdbRequest): Generator<Reply> {
  for (let reply = ask(request); reply !== null; reply = ask(request)) yield reply as Reply;
}

function bufferOf({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

const sources = repliesTo<{ nodeFiles: ColdLocation | null }>({ kind: "source" }).map(
  ({ nodeFiles }): StateSource => ({
    nodeFiles,
    snapshot: repliesTo<Uint8Array>({ kind: "snapshot" }).map(bufferOf),
    readSegment: (segment, startBytes) =>
      bufferOf(ask({ kind: "segment", segment, startBytes }) as Uint8Array),
  }),
);

convertSnapshots(sources, work, (piece) => void ask({ kind: "piece", piece }));
ask({ kind: "end" });
