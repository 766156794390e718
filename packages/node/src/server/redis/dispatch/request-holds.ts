/** Holds a connection's next request back for the sake of other users: while its user is over its share, or its quota has to evict. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { PASSING_BRIEF_BYTES } from "../client/client-turns.ts";
import { DEFERRED } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";

const EVICTION_POLL_MS = 2;
/** A write that has waited this long for eviction goes on, and apply decides. */
export const EVICTION_WAIT_MS_MAX = 5000;

export class RequestHolds {
  /** Where the requests that have arrived end in their buffer. */
  inputEnd = 0;
  readonly #client: ClientStream;
  readonly #pipeline: Pipeline;
  #evictionDeadlineMs = Infinity;

  constructor(client: ClientStream, pipeline: Pipeline) {
    this.#client = client;
    this.#pipeline = pipeline;
  }

  /** Returns an outcome (outcomes.ts), or null if the request that begins at `start` may go on. */
  outcomeOf(command: RunnableCommand, argv: Argv, start: number): number | null {
    const client = this.#client;
    const { account, host } = client;
    if (account?.isLimited === true && !this.#isExempt(command, start)) {
      const isQueued = client.transaction.queuedCommands >= 0;
      const isWrite = isQueued ? command.name === "exec" : command.kind === "write";
      if (host.accounts.holds(account, isWrite)) {
        host.accounts.wait(account, client.holdRequest());
        return DEFERRED;
      }
      if (command.kind === "write")
        host.accounts.submits(account, argv.ends[argv.count - 1] - argv.starts[0]);
    }
    return this.#awaitEviction(command, argv);
  }

  /** Health checks and an operator's commands do not wait, unless they come in bulk. */
  #isExempt({ kind, group, name, flags }: RunnableCommand, start: number): boolean {
    if (kind !== "edge" || this.inputEnd - start > PASSING_BRIEF_BYTES) return false;
    return (
      group === "connection" ||
      flags.includes("admin") ||
      name === "info" ||
      name === "ferrite.status"
    );
  }

  #awaitEviction(command: RunnableCommand, argv: Argv): number | null {
    const client = this.#client;
    const { replica, clock } = client.host;
    const { quotas } = replica.settings;
    if (command.kind !== "write" || quotas.evicting.length === 0 || client.user === null)
      return null;
    const grows = command.asRead !== undefined || command.flags.includes("denyoom");
    const { bytesInFlight, isEmpty } = this.#pipeline;
    if (grows && quotas.needsEviction(command, argv, client.database, bytesInFlight)) {
      if (!isEmpty) return 0;
      const nowMs = clock.nowMs();
      this.#evictionDeadlineMs = Math.min(this.#evictionDeadlineMs, nowMs + EVICTION_WAIT_MS_MAX);
      if (nowMs < this.#evictionDeadlineMs && replica.writeRefusal() === null) {
        client.host.after(EVICTION_POLL_MS, client.holdRequest());
        return DEFERRED;
      }
    }
    this.#evictionDeadlineMs = Infinity;
    return null;
  }
}
