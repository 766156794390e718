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
  /** What clients have sent and not yet read. */
  readonly clients: number;
}

export function memoryFigures(server: ServerView): MemoryFigures {
  let clients = 0;
  for (const client of server.clients()) {
    clients += client.queryBufferBytes() + client.outputBufferBytes();
  }
  return {
    used: server.process.usedBytes(),
    peak: server.process.peakUsedBytes(),
    resident: server.process.residentBytes(),
    dataset: server.replica.keyspace.usedBytes,
    clients,
  };
}
