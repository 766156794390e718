/** Connects the contents of the FT indexes to the replica. */
import type { Replica } from "../../../cluster/replica/replica.ts";
import { writeCeiling } from "../../../engine/state-machine/budget/memory-ceiling.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { memoryLimit } from "../../../platform/os/memory-limit.ts";
import { everyInterval } from "../../../platform/os/shared-wakes.ts";
import { DocumentIndexes } from "../../../search/document-index/document-indexes.ts";
import type { KeyEvents } from "../../../search/follower/key-follower.ts";
import type { Parts } from "../shutdown/parts.ts";

/** A new index starts to build, and a dropped one is freed, within this time even if no client searches. */
const REFRESH_INTERVAL_MS = 1000;

export function startDocumentIndexes(
  replica: Replica,
  keyEvents: KeyEvents,
  logger: ServerLogger,
  parts: Parts,
): DocumentIndexes {
  const memory = { processBytes: memoryLimit().bytes, heapBytes: Infinity };
  const documents = new DocumentIndexes({
    state: {
      get keyspace() {
        return replica.keyspace;
      },
      definitions: () => replica.machine.searchIndexes.all(),
      isCaughtUp: () => replica.service.isCaughtUp,
      ceilingBytes: () => writeCeiling(replica.eviction.limits.own, memory),
      mayBlock: () => replica.busy.commandBegins(),
    },
    keyEvents,
    cold: replica.tiering,
    logger,
  });
  const stopRefreshing = everyInterval(REFRESH_INTERVAL_MS, () => documents.refresh());
  parts.add("search indexes", () => {
    stopRefreshing();
    return documents.close();
  });
  return documents;
}
