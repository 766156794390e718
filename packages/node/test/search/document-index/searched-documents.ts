/** Documents and their indexes, changed and searched by real commands as on a node. */
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import type { EventLoop } from "../../../src/platform/os/event-loop.ts";
import { DocumentIndexes } from "../../../src/search/document-index/document-indexes.ts";
import type { DocumentIndexLimits } from "../../../src/search/document-index/limits.ts";
import { KeyEvents } from "../../../src/server/redis/key-events.ts";
import { answerOf, KeyspaceClient, type Answer } from "../../engine/commands/keyspace-client.ts";
import { readReply } from "../../engine/commands/reply-tree.ts";
import { countedLoop } from "../../platform/os/counted-loops.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

export type Words = readonly (string | Buffer)[];

export class SearchedDocuments extends KeyspaceClient {
  readonly clock: { nowMs: number };
  readonly indexes: DocumentIndexes;
  /** A fake of the worker thread that searches vectors. */
  vectors = new LocalVectors();
  ceilingBytes = Infinity;

  constructor(limits: Partial<DocumentIndexLimits> = {}, loop: EventLoop = countedLoop()) {
    const clock = { nowMs: 1_800_000_000_000 };
    super({ nowMs: () => clock.nowMs });
    this.clock = clock;
    const { evaluator } = this;
    const keyEvents = new KeyEvents();
    evaluator.changes.changeListener = keyEvents;
    this.indexes = new DocumentIndexes({
      state: {
        keyspace: evaluator.keyspace,
        definitions: () => evaluator.searchIndexes.all(),
        isCaughtUp: () => true,
        ceilingBytes: () => this.ceilingBytes,
        mayBlock: () => undefined,
      },
      keyEvents,
      cold: evaluator.segments.coldKeys(evaluator.keyspace),
      logger: silentLogger,
      limits,
      loop,
      startWorker: () => (this.vectors = new LocalVectors()).worker,
    });
    // The clock is stopped so that replies can be compared.
    this.indexes.monotonicMs = () => 0;
    evaluator.documents = this.indexes;
  }

  /**
   * Runs FT.SEARCH as a client that may wait for the index. In contrast, `send` runs a command without waiting, as in a
   * transaction.
   */
  search(...words: Words): Promise<Answer> {
    return this.awaited("FT.SEARCH", ...words);
  }

  async awaited(...words: Words): Promise<Answer> {
    let reply: Buffer = Buffer.alloc(0);
    const run = (): void => {
      reply = this.evaluator.run(encodeRequest(words), this.protocol);
    };
    for (let waiting = this.indexes.offer(run); waiting !== null;) {
      if (reply.length > 0) throw new Error("a search that waits has replied");
      waiting = this.indexes.offer(run, await waiting);
    }
    return answerOf(readReply(reply)!.node);
  }

  /** Returns the total number of results, followed by the keys. */
  keys(query: string, ...words: Words): Promise<Answer> {
    return this.search("i", query, "NOCONTENT", ...words, "DIALECT", "2");
  }
}

export function blob(numbers: ArrayLike<number>): Buffer {
  return Buffer.from(Float32Array.from(numbers).buffer);
}
