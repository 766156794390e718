/** The server that must be able to load what is written. */
export interface RdbTarget {
  readonly server: "redis" | "valkey";
  /** Major * 100 + minor, so 704 is 7.4. With Infinity, each value has the oldest form that holds its data. */
  readonly version: number;
  /** JSON is a module, which not every build of a server has. */
  readonly lacksJson?: boolean;
}

export const ANY_REDIS: RdbTarget = { server: "redis", version: Infinity };

/** The oldest version of each server that reads a form. A server that is absent never does. */
export type FormReaders = Readonly<Partial<Record<RdbTarget["server"], number>>>;

/** Valkey was forked from Redis 7.2, and reads all forms up to that version. */
export const OLDEST_SERVERS: Required<FormReaders> = { redis: 500, valkey: 702 };

export function canRead({ server, version }: RdbTarget, readers: FormReaders): boolean {
  const since = readers[server];
  return since !== undefined && since <= version;
}

/** Valkey 9 reads its own forms only from a file with its own header. */
export const VALKEY_9: FormReaders = { valkey: 900 };
