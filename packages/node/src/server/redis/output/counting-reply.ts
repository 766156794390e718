/** The replies of one client, with its errors counted for INFO stats and errorstats. */
import { RespReply, SilentReply } from "../../../engine/resp/encoder.ts";
import type { ChunkPool } from "../../../engine/resp/chunk-pool.ts";
import { codeOf, type ErrorCounts } from "../../monitoring/statistics.ts";

export class CountingReply extends RespReply {
  readonly #errors: ErrorCounts;
  /** The number of error replies on this connection. Compare it before and after a command to detect a failure. */
  errorCount = 0;
  /** The code of the last error reply. */
  lastErrorCode = "";

  constructor(pool: ChunkPool, errors: ErrorCounts, bytesMax: () => number) {
    super(pool, bytesMax);
    this.#errors = errors;
  }

  override error(text: string): void {
    this.countError(text);
    super.error(text);
  }

  countError(text: string): void {
    this.errorCount++;
    this.lastErrorCode = codeOf(text);
    this.#errors.count(this.lastErrorCode);
  }
}

/** Discards replies for CLIENT REPLY OFF and SKIP. As in Redis, errors are still counted. */
export class MutedReply extends SilentReply {
  readonly #reply: CountingReply;

  constructor(reply: CountingReply) {
    super();
    this.#reply = reply;
  }

  override error(text: string): void {
    this.#reply.countError(text);
  }
}
