/**
 * The program that callgrind counts: `run-workload.ts WORKLOAD LEVEL`. After the warm-up and after the counted rounds, it prints a
 * line and waits for a byte, so that its parent can switch the counting on and off. Its last line is the bytes allocated per request.
 */
import { hash } from "node:crypto";
import { readSync, writeSync } from "node:fs";
import { GCProfiler, getHeapStatistics, setFlagsFromString } from "node:v8";
import { makeGlobalsPlain } from "../../../packages/node/src/platform/os/plain-globals.ts";
import { BenchError } from "../errors.ts";
import type { LoadJob } from "../load/job.ts";
import { keysDrawn, keysInOrder, type KeySequence } from "../load/key-sequence.ts";
import { encode, RequestUnit } from "../load/request.ts";
import { MemoryCluster } from "./memory-cluster.ts";
import { fillJob, WORKLOADS } from "./workloads.ts";

/** Requests are prepared ahead, up to this size, so that the count leaves out their generation. */
const PREPARED_BYTES_MAX = 16 * 1024 * 1024;

makeGlobalsPlain();
// Once native code has made a Buffer, V8 compiles `length` differently. In a real node that happens at the start.
hash("sha1", "", "buffer");
const [name, level] = process.argv.slice(2);
const workload = WORKLOADS[name];
const { job, warmupRounds, countedRounds } = workload;
const cluster = await MemoryCluster.start();
const clients = Array.from({ length: job.connections }, () => cluster.connect());

/** Returns a function that produces the next pipeline on each call. */
function pipelines(of: LoadJob, keys: KeySequence): () => Buffer {
  const unit = new RequestUnit(of);
  return () => {
    for (let at = 0; at < of.pipeline; at++) unit.setKey(at, keys.next());
    return unit.bytes;
  };
}

function run(rounds: number, next: () => Buffer, replyBytes = 1): void {
  const haveReplies = (): boolean => clients.every((client) => client.receivedBytes >= replyBytes);
  for (let round = 0; round < rounds; round++) {
    for (const client of clients) client.send(next());
    cluster.loop.runUntil(haveReplies);
    for (const client of clients) {
      const isError =
        replyBytes > 1 ? client.receivedBytes !== replyBytes : client.lastReply[0] === 0x2d;
      if (isError) throw new BenchError(`${name} got ${Buffer.from(client.lastReply).toString()}`);
      client.receivedBytes = 0;
    }
  }
}

function waitForParent(): void {
  writeSync(1, "\n");
  readSync(0, Buffer.alloc(1));
}

/** Returns the bytes that `work` allocates on V8's heap and in buffers. */
function allocatedBytes(work: () => void): number {
  const usedBytes = (): number => {
    const heap = getHeapStatistics();
    return heap.used_heap_size + heap.external_memory;
  };
  const profiler = new GCProfiler();
  profiler.start();
  let bytes = -usedBytes();
  work();
  bytes += usedBytes();
  for (const { beforeGC, afterGC } of profiler.stop().statistics) {
    bytes += beforeGC.heapStatistics.usedHeapSize + beforeGC.heapStatistics.externalMemory;
    bytes -= afterGC.heapStatistics.usedHeapSize + afterGC.heapStatistics.externalMemory;
  }
  return bytes;
}

for (const words of [
  workload.prepare,
  level === "default" ? undefined : ["FERRITE.CONSISTENCY", level],
]) {
  if (words !== undefined) run(1, () => Buffer.from(encode(words)));
}
const fill = fillJob(workload);
run(job.keyCount / (job.connections * fill.pipeline), pipelines(fill, keysInOrder(job.keyCount)));

const drawn = pipelines(job, keysDrawn(job.keyCount, job.seed));
const length = Math.min(countedRounds * job.connections, PREPARED_BYTES_MAX / drawn().length);
const prepared = Array.from({ length }, () => Buffer.from(drawn()));
let position = 0;
const nextPrepared = (): Buffer => prepared[position++ % prepared.length];
const counted = (): void => run(countedRounds, nextPrepared, workload.replyBytes);

// A full collection that is due anyway must not fall into the counted rounds.
gc!();
run(warmupRounds, nextPrepared, workload.replyBytes);
// The count is for the steady state, in which nothing is compiled.
setFlagsFromString("--no-turbofan --no-maglev --no-sparkplug");
const bytes = allocatedBytes(() => {
  waitForParent();
  counted();
  waitForParent();
});
writeSync(1, `${bytes / (countedRounds * job.connections * job.pipeline)}\n`);
process.exit(0);
