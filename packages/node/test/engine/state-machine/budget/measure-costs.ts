/**
 * Runs generated requests for every command, and prints the worst ratios of measured to declared cost as lines of JSON. It is a
 * process of its own because it needs a quiet heap with a small young generation. Arguments: seed, requests per command, name pattern.
 */
import { GCProfiler, getHeapStatistics } from "node:v8";
import { Keyspace } from "@ferrite/storage";
import { restored, snapshotOf } from "../../../../../storage/test/keyspace/snapshot-taking.ts";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import type { ReadCommand, WriteCommand } from "../../../../src/engine/commands/command.ts";
import { OverBudget } from "../../../../src/engine/commands/views/budget-view.ts";
import { Argv } from "../../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../../src/engine/resp/encoder.ts";
import { HYBRID_DISTANCE } from "../../../../src/engine/search/aggregate/hybrid-parser.ts";
import { Budget } from "../../../../src/engine/state-machine/budget/budget.ts";
import { CommandEstimate } from "../../../../src/engine/state-machine/budget/command-estimate.ts";
import { readCommandRecord } from "../../../../src/engine/state-machine/command-record.ts";
import { collectGarbage } from "../../../../src/platform/os/full-gc.ts";
import { Evaluator } from "../../commands/evaluator.ts";
import {
  ENDLESS_SCRIPTS,
  FILLERS,
  keysOf,
  LONG_NAME,
  RequestMaker,
  SEARCH_REQUESTS,
  SEARCH_SETUP,
} from "./expensive-requests.ts";

export interface Finding {
  readonly name: string;
  /** Requests that ran without an error. */
  succeeded: number;
  time: [ratio: number, request: string];
  memory: [ratio: number, request: string];
  /** A request whose estimate differs on a replica that started from a snapshot, or which changed data although it was refused. */
  unsafe: string | null;
}

const NOW_MS = 1_800_000_000_000;
const MIB = 1024 * 1024;
/** Smaller amounts are indistinguishable from JIT compilation and garbage collection. */
const NOISE = { ns: 1e6, bytes: 4 * MIB };
/** A request whose ratio of measured to declared cost exceeds this is measured again, and the lowest ratio counts. */
const SUSPICIOUS_RATIO = 1.5;
const REPLY_BYTES_MAX = 32 * MIB;

const [seed, requestsEach] = process.argv.slice(2, 4).map(Number);
const wanted = new RegExp(process.argv[4] ?? "");
let state = seed;
const random = (): number =>
  (state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32;

const node = new Evaluator({ nowMs: () => NOW_MS, random });
const keyspace = (node.keyspace = new Keyspace({ hashSeed: 7 }));
const call = (...words: string[]): string => node.run(encodeWords(words)).toString("latin1");
const bulk = (...words: string[]): string =>
  call(...words)
    .replace(/^[^$]*\$\d+\r\n/, "")
    .slice(0, -2);
const settings = {
  current: { ...node.settings.current, workMsMax: 150, requestMemoryBytesMax: 48 * MIB },
};

const allKeys = Object.keys(FILLERS).flatMap(keysOf);
for (const [at, filler] of Object.values(FILLERS).flat().entries()) {
  const script = `local call, key = redis.call, KEYS[1] ${filler} return call('COPY', key, 'kept ' .. key)`;
  const reply = call("EVAL", script, "1", allKeys[at]);
  if (reply !== ":1\r\n") throw new Error(`${allKeys[at]}: ${reply}`);
}
call("EVAL", "for i = 1, 30000 do redis.call('SET', string.rep('m', i % 300) .. i, 1) end", "0");
for (const key of allKeys) call("COPY", key, key + LONG_NAME);
const snapshot = snapshotOf(keyspace);
const replica = restored(snapshot);

const SCRIPT = `local a ${"a = {1} ".repeat(20_000)}`;
const LIBRARY = `#!lua name=l\nredis.register_function{function_name='f', flags={'no-writes'}, callback=function() ${SCRIPT} end}`;
call("FUNCTION", "LOAD", LIBRARY);
const maker = new RequestMaker(random, {
  script: [`${SCRIPT} return 1`],
  sha1: [bulk("SCRIPT", "LOAD", SCRIPT)],
  function: ["f"],
  "function-code": [LIBRARY],
  "library-name": ["l"],
  "function|restore serialized-value": [bulk("FUNCTION", "DUMP")],
  "serialized-value": ["list", "set", "hash", "sorted-set", "stream", "vector-set"]
    .flatMap(keysOf)
    .map((key) => bulk("DUMP", key)),
  "bf.loadchunk data": [bulk("BF.SCANDUMP", "bf:0", "0")],
  "cf.loadchunk data": [bulk("CF.SCANDUMP", "cf:1", "0")],
});

// The index charges for its own work. This measures the parsers and the reply, for the largest hashes.
node.documents = {
  search: () => ({
    total: 1,
    scoreMax: 0,
    hits: keysOf("hash").map((key) => ({
      key,
      distances: new Map([[HYBRID_DISTANCE, 1]]),
      score: 0,
      value: null,
    })),
  }),
  scan: (_context, _index, _request, visit) => {
    for (const key of keysOf("hash"))
      visit({ key, distances: new Map(), score: 0, valuesOf: () => null });
    return { total: keysOf("hash").length };
  },
  statistics: () => ({ documentCount: 1, totalLength: 0, frequencies: [] }),
  facts: () => ({
    documentCount: 1,
    postingCount: 0,
    failureCount: 0,
    lastFailure: null,
    builtShare: 1,
    usedBytes: 0,
  }),
};

function prepareSearch(): void {
  for (const words of SEARCH_SETUP) call(...words);
}

/** Undoes a write. */
function reset(words: readonly string[]): void {
  if (words[0] === "swapdb") call(...words);
  if (words[0].startsWith("ft.")) prepareSearch();
  if (words[0] === "function") call("FUNCTION", "LOAD", "REPLACE", LIBRARY);
  if (keyspace.size === 0 || keyspace.sizeOf(0) === 0) {
    keyspace.clear();
    const restore = keyspace.restore();
    restore.write(snapshot);
    restore.end();
  }
  for (const key of allKeys)
    for (const name of [key, key + LONG_NAME])
      if (words.includes(name)) call("COPY", `kept ${key}`, name, "REPLACE");
  call("DEL", "new", `new${LONG_NAME}`);
  while (keyspace.hasWaste) keyspace.makeRoom();
}

function cpuNs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) * 1000;
}

function memoryBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

function estimateOf(
  keys: Keyspace,
  command: ReadCommand | WriteCommand,
  argv: Argv,
): CommandEstimate {
  const estimate = new CommandEstimate(keys, { workLeftNs: 1e9 });
  estimate.isShared = true;
  estimate.compute(command.cost, argv, NOW_MS);
  return estimate;
}

let collectedBytes = 0;

/** Records a script's peak memory charge. The final charge would understate it, because collected garbage is refunded. */
class RefundNotingBudget extends Budget {
  peakBytes = 0;

  override refundScript(bytes: number): void {
    this.peakBytes = settings.current.requestMemoryBytesMax - this.memoryLeftBytes;
    super.refundScript(bytes);
  }
}

function measure(command: ReadCommand | WriteCommand, words: readonly string[], request: Buffer) {
  readCommandRecord(request, 0, request.length, node.argv);
  const { copiedBytes } = estimateOf(keyspace, command, node.argv);
  const budget = new RefundNotingBudget({
    keyspace,
    settings,
    members: { level: node.featureLevel },
    ceilingBytes: () => Infinity,
  });
  const reply = new RespReply(undefined, () => REPLY_BYTES_MAX);
  const context = { ...node.context(), budget, reply };
  if (memoryBytes() > collectedBytes + 8 * NOISE.bytes) {
    collectGarbage();
    collectedBytes = memoryBytes();
  }
  const profiler = new GCProfiler();
  const { size } = keyspace;
  const bytesBefore = memoryBytes();
  profiler.start();
  const [cpuBeforeNs, wallBeforeMs] = [cpuNs(), performance.now()];
  let isRefused = false;
  try {
    budget.begin(true);
    budget.admit(command.cost, node.argv, NOW_MS);
    command.run(context);
  } catch (error) {
    if (!(error instanceof OverBudget)) throw error;
    isRefused = true;
  }
  // Some kernels count CPU time in ticks of several milliseconds.
  const usedNs = Math.min(cpuNs() - cpuBeforeNs, (performance.now() - wallBeforeMs) * 1e6);
  const bytesAfter = memoryBytes();
  const peaks = profiler
    .stop()
    .statistics.map(
      ({ afterGC: { heapStatistics: heap } }) => heap.usedHeapSize + heap.externalMemory,
    );
  const usedBytes = peaks.reduce((peak, bytes) => Math.max(peak, bytes), bytesAfter) - bytesBefore;
  // These bytes are not part of the declared cost: a node meters the reply while it is written, and `maxmemory` has admitted the
  // request itself.
  const ownBytes =
    (reply.hasOverflowed ? REPLY_BYTES_MAX : reply.pendingBytes) * 4 + request.length + copiedBytes;
  const workNs = isRefused ? settings.current.workMsMax * 1e6 : budget.workNs;
  const chargedBytes = Math.max(budget.peakBytes, budget.temporaryBytes + budget.storedBytes);
  const isChanged = keyspace.size !== size;
  const error = reply.peekPending()[0] === 0x2d ? reply.peekPending().toString() : null;
  if (command.kind === "write" && !isRefused && (error === null || isChanged)) reset(words);
  return {
    time: usedNs / (workNs + ownBytes + NOISE.ns),
    memory: usedBytes / (chargedBytes + ownBytes + NOISE.bytes),
    succeeded: !isRefused && (error === null || error.includes("has reached its limit")),
    isUnsafe: isRefused && isChanged,
  };
}

/** `Argv` is reused, so a cost that reads beyond the last argument would depend on what a node ran before. */
function estimateOn(keys: Keyspace, command: ReadCommand | WriteCommand, request: Buffer): string {
  const argv = new Argv();
  readCommandRecord(request, 0, request.length, argv);
  argv.starts = new Proxy(argv.starts, {
    get(starts, index) {
      if (!(Number(index) < argv.count && Number(index) >= 0))
        throw new Error(`the cost of ${command.name} reads argument ${String(index)}`);
      return starts[Number(index)];
    },
  });
  const estimate = estimateOf(keys, command, argv);
  return [estimate.workNs, estimate.temporaryBytes, estimate.storedBytes].join(" ");
}

function examine(finding: Finding, words: readonly string[]): void {
  const request = encodeWords(words);
  readCommandRecord(request, 0, request.length, node.argv);
  const command = node.table.lookup(node.argv);
  if (command?.kind !== "read" && command?.kind !== "write") return;
  const text = `${words
    .slice(0, 12)
    .map((word) => word.slice(0, 14))
    .join(" ")} (${words.length} words)`;
  const isOfKeys = command.keySpecs.length > 0 && words.length < 100;
  if (isOfKeys && estimateOn(keyspace, command, request) !== estimateOn(replica, command, request))
    finding.unsafe = text;
  const first = measure(command, words, request);
  let { time, memory } = first;
  for (
    let left = 3;
    left > 0 && (time > Math.max(SUSPICIOUS_RATIO, finding.time[0]) || memory > SUSPICIOUS_RATIO);
    left--
  ) {
    const again = measure(command, words, request);
    time = Math.min(time, again.time);
    memory = Math.min(memory, again.memory);
  }
  finding.succeeded += Number(first.succeeded);
  if (first.isUnsafe) finding.unsafe = text;
  if (time > finding.time[0]) finding.time = [time, text];
  if (memory > finding.memory[0]) finding.memory = [memory, text];
}

function report(name: string, fill: (finding: Finding) => void): void {
  if (!wanted.test(name)) return;
  const finding: Finding = { name, succeeded: 0, time: [0, ""], memory: [0, ""], unsafe: null };
  fill(finding);
  process.stdout.write(`${JSON.stringify(finding)}\n`);
}

for (const command of node.table.commands.flatMap((spec) =>
  spec.kind === "container" ? spec.subcommands : [spec],
)) {
  if (command.kind !== "read" && command.kind !== "write") continue;
  if (command.name.startsWith("ferrite.import|")) continue;
  report(command.name, (finding) => {
    if (command.group === "search") {
      prepareSearch();
      for (const words of SEARCH_REQUESTS[command.name]) examine(finding, [command.name, ...words]);
      return;
    }
    const enough = /^(flush|ferrite\.delete)/.test(command.name) ? 1 : requestsEach;
    for (
      let tried = 0;
      finding.succeeded < enough && tried < (finding.succeeded === 0 ? 1000 : 8 * enough);
      tried++
    ) {
      const words = maker.make(command, tried % 3 === 1);
      examine(finding, random() < 0.1 ? words.slice(0, 1 + Math.floor(random() * 8)) : words);
    }
  });
}
for (const script of ENDLESS_SCRIPTS)
  report(`script ${script}`, (finding) => examine(finding, ["eval", script, "0"]));
