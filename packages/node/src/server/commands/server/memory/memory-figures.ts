/** The figures that INFO memory and MEMORY STATS share, in bytes. */
import type { ServerView } from "../../server-view.ts";

export interface MemoryFigures {
  /** The amount that `maxmemory` limits: `dataset` plus `searchIndexes`. */
  readonly used: number;
  readonly peak: number;
  /** Keys, values and their hash table. */
  readonly dataset: number;
  readonly searchIndexes: number;
  /** The heap and buffers of the whole process. */
  readonly process: number;
  /** The resident set size. */
  readonly resident: number;
  /** The clients' query and output buffers. */
  readonly clients: number;
}

export function usedMemoryBytes({ replica }: Pick<ServerView, "replica">): number {
  return replica.keyspace.dataBytes + replica.searchIndexBytes();
}

export function memoryFigures(server: ServerView): MemoryFigures {
  let clients = 0;
  for (const client of server.clients()) {
    clients += client.queryBufferBytes() + client.outputBufferBytes();
  }
  const { keyspace } = server.replica;
  const searchIndexes = server.replica.searchIndexBytes();
  const used = usedMemoryBytes(server);
  return {
    used,
    peak: Math.max(server.peakMemoryBytes, used),
    dataset: keyspace.dataBytes,
    searchIndexes,
    // The process's own figure leaves out worker threads, which hold the vectors of the indexes.
    process: Math.max(server.process.usedBytes(), keyspace.usedBytes + searchIndexes),
    resident: server.process.residentBytes(),
    clients,
  };
}

export function percentOf(part: number, whole: number): number {
  return whole === 0 ? 0 : (part * 100) / whole;
}
