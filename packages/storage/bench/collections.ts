/**
 * Microbenchmark of large collections: `node --conditions=@ferrite/source packages/storage/bench/collections.ts [elements]`.
 *
 * Uses 20-byte members in random order, and 64-byte hash values. Prints ns per operation. Compare only interleaved runs.
 */
import { performance } from "node:perf_hooks";
import { Keyspace } from "../src/keyspace/keyspace.ts";

const NOW_MS = 1_800_000_000_000;
const DIGITS = 12;
const elements = Number(process.argv[2] ?? 200_000);
const keyspace = new Keyspace({ hashSeed: 42 });
const member = { buffer: Buffer.from(`element:${"0".repeat(DIGITS)}`), start: 0, end: 8 + DIGITS };
const value = { buffer: Buffer.alloc(64, 0x78), start: 0, end: 64 };
let randomState = 12345;

function nextNumber(): number {
  randomState = (Math.imul(randomState, 1664525) + 1013904223) >>> 0;
  let rest = randomState;
  for (let at = member.end - 1; at >= 8; at -= 1) {
    member.buffer[at] = 0x30 + (rest % 10);
    rest = Math.floor(rest / 10);
  }
  return randomState;
}

function measure(name: string, work: (number: number) => void): void {
  const startMs = performance.now();
  for (let done = 0; done < elements; done += 1) work(nextNumber());
  const nsPerOperation = ((performance.now() - startMs) * 1e6) / elements;
  process.stdout.write(`${name.padEnd(24)} ${nsPerOperation.toFixed(0).padStart(6)} ns/op\n`);
}

function named(text: string): { buffer: Buffer; start: number; end: number } {
  const buffer = Buffer.from(text);
  return { buffer, start: 0, end: buffer.length };
}

const { sets, hashes, sortedSets } = keyspace;
const find = ({ buffer, start, end }: ReturnType<typeof named>): number =>
  keyspace.find(buffer, start, end, NOW_MS);

const set = named("set");
measure("add to a set", () => {
  sets.edit(set, find(set), NOW_MS);
  sets.add(member);
});
const hash = named("hash");
const first = randomState;
measure("add to a hash", () => {
  hashes.edit(hash, find(hash), NOW_MS);
  hashes.put(member, value);
});
randomState = first;
measure("overwrite in a hash", () => {
  hashes.edit(hash, find(hash), NOW_MS);
  hashes.put(member, value);
});
const sortedSet = named("sorted set");
sortedSets.make(sortedSet, NOW_MS);
measure("add to a sorted set", (score) => {
  const ref = find(sortedSet);
  sortedSets.find(ref, member.buffer, member.start, member.end);
  sortedSets.put(ref, score);
});
measure("remove the lowest", () => {
  sortedSets.removeRange(find(sortedSet), { from: 0, to: 1 });
});
