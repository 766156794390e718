/** The figures that INFO memory and MEMORY STATS share, in bytes. */
import type { ServerView } from "../../views/server-view.ts";

export interface MemoryFigures {
  /** Heap and external memory of the process, including the keyspace. */
  readonly used: number;
  readonly peak: number;
  /** The resident set size. */
  readonly resident: number;
  /** The part of `used` that is keys and values. */
  readonly dataset: number;
  readonly searchIndexes: number;
  /** The amount that counts against `maxmemory`. */
  readonly counted: number;
  /** The clients' query and output buffers. */
  readonly clients: number;
}

export function memoryFigures(server: ServerView): MemoryFigures {
  let clients = 0;
  for (const client of server.clients()) {
    clients += client.queryBufferBytes() + client.outputBufferBytes();
  }
  const { keyspace } = server.replica;
  const searchIndexes = server.replica.searchIndexBytes();
  // The process figure leaves out worker threads, which hold the vectors of the indexes.
  const used = Math.max(server.process.usedBytes(), keyspace.usedBytes + searchIndexes);
  return {
    used,
    peak: Math.max(server.process.peakUsedBytes(), used),
    resident: server.process.residentBytes(),
    dataset: keyspace.usedBytes,
    searchIndexes,
    counted: keyspace.dataBytes + searchIndexes,
    clients,
  };
}
