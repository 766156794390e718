/** What INFO memory and MEMORY STATS both tell of this node. */
import type { ServerView } from "../../views/server-view.ts";

export interface MemoryFigures {
  /** What the process holds in its heap and outside of it, the keyspace included. */
  readonly used: number;
  readonly peak: number;
  /** As the system sees it. */
  readonly resident: number;
  /** The part of `used` that is keys and values. */
  readonly dataset: number;
  readonly searchIndexes: number;
  /** What is compared with `maxmemory`. */
  readonly counted: number;
  /** What clients have sent and not yet read. */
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
