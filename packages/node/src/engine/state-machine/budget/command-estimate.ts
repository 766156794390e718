/** Computes the cost of one command from its declaration, its arguments and the sizes of its keys. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { VALUE_TYPES } from "../../commands/value-types.ts";
import type { Cost, Estimate, ValueSize } from "../../commands/views/budget-view.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import { Argv } from "../../resp/argv.ts";
import { HASHED_LENGTH_MAX } from "../../commands/registry/name-map.ts";

const COMMAND_NS = 400;
const ARGUMENT_NS = 300;
const ARGUMENT_BYTE_NS = 2;
/** Where commands share a budget, an upper bound of work up to this is charged as it is, without counting the elements. */
const NEGLIGIBLE_NS = 5000;
/** The assumed size of an element of a cold collection. Such a collection is small, so the error is too. */
const COLD_ELEMENT_BYTES = 16;
const EMPTY: ValueSize = { elements: 0, bytes: 0 };

/** The base cost of every command. */
export function fixedWorkNs({ count, starts, ends }: Argv): number {
  if (count === 0) return 0;
  return COMMAND_NS + count * ARGUMENT_NS + (ends[count - 1] - starts[0]) * ARGUMENT_BYTE_NS;
}

interface EstimatedFor {
  readonly workLeftNs: number;
  readonly featureLevel?: number;
}

/** One instance serves all commands of a `Budget`. */
export class CommandEstimate implements Estimate {
  readonly keyspace: KeyspaceApi;
  argv: Argv = new Argv();
  isShared = false;
  workNs = 0;
  temporaryBytes = 0;
  storedBytes = 0;
  copiedBytes = 0;
  /** While a transaction is estimated, the sizes that its earlier commands will give to keys. */
  expected: Map<string, ValueSize> | null = null;
  readonly #sizes = new Map<EntryRef, ValueSize>();
  #nowMs = 0;
  readonly #budget: EstimatedFor;

  constructor(keyspace: KeyspaceApi, budget: EstimatedFor) {
    this.#budget = budget;
    this.keyspace = keyspace;
  }

  get featureLevel(): number {
    return this.#budget.featureLevel ?? FEATURE_LEVEL_MAX;
  }

  compute(cost: Cost, argv: Argv, nowMs: number): void {
    if (this.argv !== argv) this.argv = argv;
    this.#nowMs = nowMs;
    this.workNs = fixedWorkNs(argv);
    this.temporaryBytes = 0;
    this.storedBytes = 0;
    this.copiedBytes = 0;
    if (this.#sizes.size > 0) this.#sizes.clear();
    cost(this);
  }

  get isOverBudget(): boolean {
    return this.workNs > this.#budget.workLeftNs;
  }

  work(ns: number): void {
    if (ns > 0) this.workNs += ns;
  }

  temporary(bytes: number): void {
    if (bytes > 0) this.temporaryBytes += bytes;
  }

  store(bytes: number): void {
    if (bytes > 0) this.storedBytes += bytes;
  }

  mayCopy(bytes: number): void {
    this.copiedBytes = bytes;
  }

  workFor(most: number, nsEach: number, count: () => number): void {
    const harmlessNs = this.isShared ? NEGLIGIBLE_NS : this.#budget.workLeftNs / 4 - this.workNs;
    this.work((most * nsEach <= harmlessNs || this.isOverBudget ? most : count()) * nsEach);
  }

  find(index: number, type?: ValueType): EntryRef {
    const { argv, keyspace } = this;
    // Beyond `argv.count`, the arrays still hold the arguments of earlier commands, which differ between nodes.
    if (index >= argv.count) return 0;
    const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], this.#nowMs);
    return ref === 0 || type === undefined || keyspace.type(ref) === type ? ref : 0;
  }

  length(index: number): number {
    return this.#expectedSize(index)?.elements ?? this.#lengthOf(this.find(index));
  }

  valueBytes(index: number): number {
    const expected = this.#expectedSize(index);
    if (expected !== undefined) return expected.elements === 0 ? expected.bytes : 0;
    const ref = this.find(index);
    return ref === 0 ? 0 : this.keyspace.valueLength(ref);
  }

  size(index: number): ValueSize {
    const ref = this.find(index);
    const known = this.#expectedSize(index) ?? (ref === 0 ? EMPTY : this.#sizes.get(ref));
    if (known !== undefined) return known;
    const size = { elements: this.#lengthOf(ref), bytes: this.keyspace.sizes.exactBytes(ref) };
    this.#sizes.set(ref, size);
    return size;
  }

  expect(index: number, size: ValueSize): void {
    if (this.#isTracked(index)) this.expected?.set(this.#nameOf(index), { ...size });
  }

  #lengthOf(ref: EntryRef): number {
    if (ref === 0) return 0;
    const { keyspace } = this;
    const type = keyspace.type(ref);
    // Counting would read the value, even for a command that does not need it.
    if (keyspace.cold.isCold(ref) && type !== ValueType.String && type !== ValueType.Json) {
      return Math.ceil(keyspace.valueLength(ref) / COLD_ELEMENT_BYTES);
    }
    return VALUE_TYPES[type].length(keyspace, ref);
  }

  #expectedSize(index: number): ValueSize | undefined {
    const { expected } = this;
    return expected === null || expected.size === 0 || !this.#isTracked(index)
      ? undefined
      : expected.get(this.#nameOf(index));
  }

  /**
   * Only short keys are tracked. V8 hashes a very long string by its length alone, so a `Map` of many would take
   * quadratic time.
   */
  #isTracked(index: number): boolean {
    return index < this.argv.count && this.argv.length(index) < HASHED_LENGTH_MAX;
  }

  #nameOf(index: number): string {
    return String.fromCharCode(this.keyspace.database) + this.argv.latin1(index);
  }
}
