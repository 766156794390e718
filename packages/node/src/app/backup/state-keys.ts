/** The keys in a state that comes in pieces, such as the one that a node holds for a backup. */
import { setImmediate } from "node:timers/promises";
import { Keyspace, ValueType, type EntryRef } from "@ferrite/storage";
import { isDumpable, writeDumpedValue } from "../../engine/commands/dump/dumped-value.ts";
import { writeVectorSet } from "../../engine/commands/dump/dumped-vector-set.ts";
import { VectorSetLinker } from "../../engine/commands/dump/linked-vector-set.ts";
import { typeName } from "../../engine/commands/value-types.ts";
import { ValueOutput } from "../../engine/rdb/value-output.ts";
import type { StateHeader } from "../../engine/state-machine/state-header.ts";
import { BackupError } from "./errors.ts";
import { keyspaceStart, stateHeader } from "./state-head.ts";

/** Probabilistic structures have neither `value` nor `encoded`: a Redis could not read them. */
export interface StateKey {
  readonly database: number;
  readonly name: Buffer;
  /** As TYPE answers. */
  readonly type: string;
  /** Of a string: the string. */
  readonly value: Buffer | null;
  /** Of everything else: type and value as Redis writes them. */
  readonly encoded: Buffer | null;
  /** Unix ms; keys that have expired since may be among them. */
  readonly expireAtMs: number | null;
}

export interface VectorSetReading {
  /** False: they come without `encoded`, as only Redis 8 reads them. */
  readonly isWanted: boolean;
  /** Redis needs a graph with them. That takes about a second for 2,000 elements, and is told now and then. */
  readonly onLinked?: (elements: number) => void;
}

/**
 * Strings come as they are read, one piece at a time. Collections are held until the end, as their parts lie anywhere.
 * @throws BackupError, or KeyspaceError for what is cut or damaged
 */
export async function* readStateKeys(
  pieces: AsyncIterable<Buffer>,
  vectorSets: VectorSetReading = { isWanted: true },
): AsyncGenerator<StateKey> {
  let strings: StateKey[] = [];
  const keyspace = new Keyspace({ hashSeed: 0 });
  const reader = keyspace.restore((record) => {
    const { buffer, keyStart, keyEnd, valueEnd, expireAtMs, database } = record;
    strings.push({
      database,
      // The reader uses its memory again.
      name: Buffer.from(buffer.subarray(keyStart, keyEnd)),
      type: typeName(ValueType.String),
      value: Buffer.from(buffer.subarray(keyEnd, valueEnd)),
      encoded: null,
      expireAtMs: expireAtMs === 0 ? null : expireAtMs,
    });
  });
  const onHeader = ({ hashSeed = 0 }: StateHeader): void => {
    keyspace.hashSeed = hashSeed;
  };
  for await (const piece of withoutHeader(pieces, onHeader)) {
    reader.write(piece);
    yield* strings;
    strings = [];
  }
  reader.end();
  yield* collectionsOf(keyspace, vectorSets);
}

async function* collectionsOf(
  keyspace: Keyspace,
  vectorSets: VectorSetReading,
): AsyncGenerator<StateKey> {
  let linker: VectorSetLinker | null = null;
  let cursor = 0n;
  do {
    const refs: EntryRef[] = [];
    cursor = keyspace.scanAll(cursor, 1, 0, (ref) => refs.push(ref));
    for (const ref of refs) {
      const start = keyspace.keyStart(ref);
      const expireAtMs = keyspace.expireAtMs(ref);
      const type = keyspace.type(ref);
      yield {
        database: keyspace.databaseOf(ref),
        name: Buffer.from(keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref))),
        type: typeName(type),
        value: null,
        encoded:
          type === ValueType.VectorSet
            ? await encodeVectorSet(keyspace, ref, (linker ??= new VectorSetLinker()), vectorSets)
            : encode(keyspace, ref),
        expireAtMs: expireAtMs === 0 ? null : expireAtMs,
      };
    }
  } while (cursor !== 0n);
}

function encode(keyspace: Keyspace, ref: EntryRef): Buffer | null {
  if (!isDumpable(keyspace.type(ref))) return null;
  const output = new ValueOutput();
  // At no time: fields that have expired since come along, as keys do.
  writeDumpedValue(keyspace, ref, 0, output);
  return output.bytes;
}

async function encodeVectorSet(
  { vectorSets }: Keyspace,
  ref: EntryRef,
  linker: VectorSetLinker,
  { isWanted, onLinked }: VectorSetReading,
): Promise<Buffer | null> {
  if (!isWanted) return null;
  vectorSets.open(ref);
  const linking = linker.link(vectorSets);
  let step = linking.next();
  for (; step.done !== true; step = linking.next()) {
    onLinked?.(step.value);
    // Who breaks off is heard.
    await setImmediate();
  }
  const output = new ValueOutput();
  writeVectorSet(vectorSets, output, step.value);
  return output.bytes;
}

/** Behind it stands the keyspace alone. */
async function* withoutHeader(
  pieces: AsyncIterable<Buffer>,
  onHeader: (header: StateHeader) => void,
): AsyncGenerator<Buffer> {
  let head: Buffer | null = Buffer.alloc(0);
  for await (const piece of pieces) {
    if (head === null) {
      yield piece;
      continue;
    }
    head = Buffer.concat([head, piece]);
    const start = keyspaceStart(head);
    if (start === null || head.length < start) continue;
    onHeader(stateHeader(head, start));
    yield head.subarray(start);
    head = null;
  }
  if (head !== null) throw new BackupError("DAMAGED", "the state ends inside of its header");
}
