/** What a value type declares for the commands and tools that handle keys of every type. `value-types.ts` lists the declarations. */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { FormReaders, RdbTarget } from "../rdb/file-writer.ts";
import type { ValueOutput } from "../rdb/value-output.ts";
import type { Digest } from "./digest.ts";

/** Redis' type number for the values of all modules. */
export const REDIS_MODULE_TYPE = 5;

/** The number of bytes that count as one element in `sizeInScripts`. */
export const BYTES_PER_ELEMENT = 16;

/** Every field is required, so that the compiler reports an omission. */
export interface ValueTypeSpec {
  /** The reply of TYPE, which the TYPE option of SCAN also compares. */
  readonly name: string;
  /** Redis' `OBJ_*` number, which DEBUG DIGEST includes. */
  readonly redisType: number;
  /** The reply of OBJECT ENCODING. */
  readonly encoding: (keyspace: KeyspaceApi, ref: EntryRef) => string;
  /** The number of elements, from which costs are computed; 0 for a plain byte string. */
  readonly length: (keyspace: KeyspaceApi, ref: EntryRef) => number;
  /**
   * The size that scripts are charged for in logs of release 0.1.0. It must not change between
   * versions.
   */
  readonly sizeInScripts: (keyspace: KeyspaceApi, ref: EntryRef) => number;
  /** Adds the contents to the digest of DEBUG DIGEST. */
  readonly digest: (keyspace: KeyspaceApi, ref: EntryRef, digest: Digest, nowMs: number) => void;
  /** Null for the probabilistic types, which only Ferrite can restore (`dumpSketch`), so `ferrite export` skips them. */
  readonly rdb: RdbSpec | null;
  /** The singular and plural name that `ferrite export` uses for skipped keys of this type. */
  readonly nouns: readonly [one: string, several: string];
}

/** How the type is written in Redis' RDB format. */
export interface RdbSpec {
  /** For each RDB type byte that is written, the servers that read it. `rdb/value-reader.ts` must read each. */
  readonly forms: Readonly<Record<number, FormReaders>>;
  /** Writes the type byte and the value, as in the reply of DUMP. */
  readonly dump: (
    keyspace: KeyspaceApi,
    ref: EntryRef,
    output: ValueOutput,
    options: DumpOptions,
  ) => void;
  /** Creates the writer for one export. Null: an export contains what `dump` writes. */
  readonly newExporter: (() => Exporter) | null;
}

/** The parts of a stream or a set that an older server has no form for. */
export type ValuePart = "idempotentIds" | "releasedEntries" | "memberExpiry";

export interface DumpOptions {
  /** Hash fields and set members that have expired by this time are omitted. */
  readonly nowMs: number;
  /** If the target reads no form that can hold the value, the value is written in one that it does not read. */
  readonly target: RdbTarget;
  /** A stream is written with the idempotent IDs that it remembers at this time. Null omits all. */
  readonly idempotentIdsAtMs: number | null;
  readonly onOmitted?: (part: ValuePart) => void;
}

/** Writes the type byte and the value. It yields the number of finished elements now and then; the keyspace must not change meanwhile. */
export type Exporter = (
  keyspace: KeyspaceApi,
  ref: EntryRef,
  output: ValueOutput,
) => Iterable<number>;

/** The fields shared by all types whose value is a plain byte string. */
export const PLAIN_BYTES: Pick<ValueTypeSpec, "length" | "sizeInScripts" | "digest"> = {
  length: () => 0,
  sizeInScripts: (keyspace, ref) => keyspace.valueLength(ref) / BYTES_PER_ELEMENT,
  digest: (keyspace, ref, digest) => {
    const start = keyspace.valueStart(ref);
    digest.append(keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref)));
  },
};
