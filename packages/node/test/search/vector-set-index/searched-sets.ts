/** Vector sets and their index, changed and searched by real commands as on a node. */
import { Keyspace, type KeyspaceApi } from "@ferrite/storage";
import {
  ElementIndex,
  type FoundElements,
} from "../../../src/search/vector-set-index/element-index.ts";
import type { ElementIndexLimits } from "../../../src/search/vector-set-index/limits.ts";
import type { EventLoop } from "../../../src/platform/os/event-loop.ts";
import { silentLogger } from "../../../src/platform/logging/server-logger.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { KeyEvents } from "../../../src/server/redis/key-events.ts";
import { Evaluator } from "../../engine/commands/evaluator.ts";
import { countedLoop } from "../../platform/os/counted-loops.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

export class SearchedSets {
  readonly evaluator: Evaluator = new Evaluator({ nowMs: () => 1 });
  /** A fake of the current worker thread. */
  vectors: LocalVectors = new LocalVectors();
  readonly keyEvents: KeyEvents = new KeyEvents();
  readonly index: ElementIndex;

  constructor(limits: Partial<ElementIndexLimits> = {}, loop: EventLoop = countedLoop()) {
    this.index = new ElementIndex({
      state: this,
      keyEvents: this.keyEvents,
      logger: silentLogger,
      limits: { costAtOnceMax: 0, ...limits },
      loop,
      startWorker: () => {
        this.vectors = new LocalVectors();
        return this.vectors.worker;
      },
    });
    this.evaluator.changes.changeListener = this.keyEvents;
    this.evaluator.elements = this.index;
  }

  get keyspace(): KeyspaceApi {
    return this.evaluator.keyspace;
  }

  run(...words: readonly string[]): string {
    return this.evaluator.run(encodeRequest(words)).toString("latin1");
  }

  /** Runs a search as a client that may wait for the index. */
  async search(...words: readonly string[]): Promise<string> {
    let reply = "";
    const run = (): void => {
      reply = this.run(...words);
    };
    let found: FoundElements | null = null;
    for (;;) {
      const search = this.index.offer(run, found);
      if (search === null) return reply;
      if (reply !== "") throw new Error("a search that waits has answered nothing");
      found = await search;
    }
  }

  /** Replaces the state as an empty snapshot would. */
  replaceState(): void {
    this.evaluator.keyspace = new Keyspace({ hashSeed: 7 });
    this.keyEvents.stateReplaced();
  }
}

/** Returns the element names in a reply. */
export function namesIn(reply: string): readonly string[] {
  return reply.split("\r\n").filter((line) => /^\w/.test(line));
}
