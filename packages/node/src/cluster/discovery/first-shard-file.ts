/**
 * Reads `first-shard-file`, in which a tool such as consul-template keeps the addresses of the nodes of shard 0 (the
 * "first shard").
 */
import type { Logger } from "pino";
import { peerList, splitList } from "../../config/kinds/network-kinds.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { readTextFile } from "../../platform/files/index.ts";
import { FILE_BYTES_MAX, FILE_SEEDS_MAX } from "./limits.ts";

type Nodes = NodeConfig["firstShard"];

export class FirstShardFile {
  readonly #path: string;
  readonly #logger: Pick<Logger, "warn">;
  #nodes: Nodes = [];
  #problem: string | null = null;
  #isReading = false;

  constructor(path: string, logger: Pick<Logger, "warn">) {
    this.#path = path;
    this.#logger = logger;
  }

  /**
   * Returns the last result and starts another read. This node contacts shard 0 about once a second, so no file watcher
   * is needed.
   */
  nodes(): Nodes {
    if (!this.#isReading) void this.#read();
    return this.#nodes;
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    let problem: string | null = null;
    try {
      const options = { bytesMax: FILE_BYTES_MAX, name: `first-shard-file ${this.#path}` };
      this.#nodes = nodesIn(await readTextFile(this.#path, options));
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error);
    }
    if (problem !== null && problem !== this.#problem) {
      this.#logger.warn(
        { problem },
        "first-shard-file cannot be used; the node keeps the addresses that it last read there",
      );
    }
    this.#problem = problem;
    this.#isReading = false;
  }
}

/** A name may occur twice, because a service registry can list a replaced node beside its successor. */
function nodesIn(text: string): Nodes {
  const words = splitList(text.replaceAll(/#[^\n]*/g, ""));
  if (words.length === 0 || words.length > FILE_SEEDS_MAX) {
    throw new RangeError(`it must list between 1 and ${FILE_SEEDS_MAX} nodes`);
  }
  return words.flatMap((word) => {
    const parsed = peerList.parse(word);
    if (parsed.ok) return parsed.value;
    throw new RangeError(`"${word.slice(0, 100)}" is not name=host:port`);
  });
}
