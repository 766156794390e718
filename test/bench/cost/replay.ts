/**
 * The program that callgrind counts: `replay.js MEMBER`. It replays one node's trace `common`, and then forks for each row. The fork for
 * request N replays `N/warmup` and `N/counted`. Only the last is instrumented. It dumps the counts of the requests, then those of
 * one more scavenge, and writes `N/result.json`.
 */
import { hash } from "node:crypto";
import { dlopen } from "node:ffi";
import {
  mkdtempSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  writeFileSync,
  existsSync,
} from "node:fs";
import { basename } from "node:path";
import { GCProfiler, getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { NodeFileSystem } from "@ferrite/storage";
import { settleGlobals, tuneEngine } from "../../../packages/cli/src/start/runtime.ts";
import { ProgressRecorder } from "../../../packages/node/src/app/startup/safe-mode/progress-recorder.ts";
import { BenchError } from "../errors.ts";
import { fail, GENESIS, MemoryNode, READ_BUFFER } from "./memory-node.ts";
import { INPUT_FIELDS, readTrace, type Input, type Trace } from "./trace.ts";
import { VirtualClock } from "./virtual-loop.ts";

export interface ReplayResult {
  readonly allocatedBytes: number;
  /** How full the young generation was at the end, from 0 to 1. */
  readonly youngShare: number;
}

/** The inputs per call of `play`, which V8 then optimizes like any other function. */
const INPUTS_PER_CALL = 16;

const { functions: native } = dlopen("../counter.so", {
  start_counting: {},
  dump_counts: {},
  fork_for_each_request: { return: "i32" },
  dup2: { arguments: ["i32", "i32"], return: "i32" },
  _exit: { arguments: ["i32"] },
});

/**
 * The crash loop detector's progress recorder, without its thread, which would run at unpredictable times. Its cost on the apply
 * path remains.
 */
async function progressRecorder(): Promise<ProgressRecorder> {
  const dataDir = mkdtempSync("data-");
  const directory = { fileSystem: new NodeFileSystem(), dataDir, clusterId: GENESIS.clusterId };
  const recorder = new ProgressRecorder(directory, { warn: fail });
  await recorder.started;
  await recorder.close();
  return recorder;
}

settleGlobals(globalThis);
// Once native code has made a Buffer, V8 compiles `length` differently. In a real node that happens at the start.
hash("sha1", "", "buffer");
const observer = await progressRecorder();
const clock = new VirtualClock();
let writtenBytes = 0;
const written = (_to: number, bytes: Uint8Array): void => void (writtenBytes += bytes.length);
const outputs = { toPeer: written, toClient: written };
const node = new MemoryNode(Number(process.argv[2]), clock, outputs, observer);
tuneEngine(setFlagsFromString);

function play({ inputs, bytesFile }: Trace, from: number, to: number): void {
  for (let at = from; at < to; at += INPUT_FIELDS) {
    const length = inputs[at + 3] | 0;
    clock.nowMs = inputs[at + 1];
    // As with a socket, the kernel copies the bytes.
    if (length > 0) readSync(bytesFile, READ_BUFFER, 0, length, null);
    node.handle((inputs[at] | 0) as Input, inputs[at + 2] | 0, length);
  }
}

function replay(trace: Trace): void {
  writtenBytes = 0;
  const step = INPUTS_PER_CALL * INPUT_FIELDS;
  const { length } = trace.inputs;
  for (let at = 0; at < length; at += step) play(trace, at, Math.min(at + step, length));
  if (writtenBytes !== trace.writtenBytes) {
    throw new BenchError(
      `the node wrote ${writtenBytes} bytes, but ${trace.writtenBytes} when it was recorded`,
    );
  }
}

/** The descriptor of the file in which V8 lists the addresses of compiled functions. */
function codeMapFile(): number {
  const links = readdirSync("/proc/self/fd").map((name) => `/proc/self/fd/${name}`);
  return Number(
    basename(links.find((link) => existsSync(link) && readlinkSync(link).endsWith(".map"))!),
  );
}

const scavenge = (): void => gc!({ type: "minor" });

function count(trace: Trace): ReplayResult {
  // The count is for the steady state, in which nothing is compiled.
  setFlagsFromString("--no-turbofan --no-maglev --no-sparkplug");
  // An object leaves the young generation when it survives for the second time.
  scavenge();
  scavenge();
  const profiler = new GCProfiler();
  profiler.start();
  const before = getHeapStatistics();
  native.start_counting();
  replay(trace);
  native.dump_counts();
  const after = getHeapStatistics();
  const young = getHeapSpaceStatistics().find((space) => space.space_name === "new_space")!;
  scavenge();
  native.dump_counts();

  let allocatedBytes = after.used_heap_size + after.external_memory;
  allocatedBytes -= before.used_heap_size + before.external_memory;
  for (const { beforeGC, afterGC } of profiler.stop().statistics.slice(0, -1)) {
    allocatedBytes += beforeGC.heapStatistics.usedHeapSize + beforeGC.heapStatistics.externalMemory;
    allocatedBytes -= afterGC.heapStatistics.usedHeapSize + afterGC.heapStatistics.externalMemory;
  }
  const youngShare = young.space_used_size / (young.space_used_size + young.space_available_size);
  return { allocatedBytes, youngShare };
}

gc!();
replay(readTrace("common"));
const codeMap = codeMapFile();
gc!();

const folder = String(native.fork_for_each_request());
native.dup2(openSync(`${folder}/code.map`, "w"), codeMap);
const counted = readTrace(`${folder}/counted`);
replay(readTrace(`${folder}/warmup`));
writeFileSync(`${folder}/result.json`, JSON.stringify(count(counted)));
// An ordinary exit would wait for threads that only the parent has.
native._exit(0);
