/** The parts of a connection's decoding loop: why it stalls, how it looks ahead, and how it refuses a request before reading all of it. */
import type { Unblock } from "../../../security/client/client-view.ts";
import type { Withdraw, ClientStream } from "../client/client-stream.ts";
import type { Decoder, RequestGate } from "../../../engine/resp/decoder.ts";
import { Lookahead } from "../../../engine/state-machine/lookahead.ts";
import { acceptsCount, wrongArityText } from "../../../engine/commands/registry/refusal.ts";
import type { CommandSpec } from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { Argv } from "../../../engine/resp/argv.ts";

/** The reasons why a connection's decoding is stalled. */
export const Stall = {
  None: 0,
  /** Until fewer writes and deferred commands are waiting. */
  Drain: 1,
  /** A linearizable read waits for the leader. */
  Confirm: 2,
  /** A command waits for bounded work, such as a password hash, disk I/O or a commit. */
  Command: 3,
  /** No more requests are accepted, but pending replies are still sent. */
  Closing: 4,
  /** Until CLIENT PAUSE is over. */
  Pause: 5,
  /** Until fewer replies are outstanding that complete later, such as those to PUBLISH (`answerLater`). */
  Held: 6,
  /** Until the current event ends. Another client's command may have ended the wait, and its arguments are still in use. */
  Event: 7,
  /** Until the client gets a time slice (client-turns.ts). */
  Turn: 8,
  /** Until the client has read its replies (slow-readers.ts). */
  Unread: 9,
  /** Until a starting node has loaded the users, or a slot migration is decided (`holdRequest`). */
  Start: 10,
  /** A blocking command waits for as long as its client chooses (WAIT, BLPOP). */
  Blocked: 11,
} as const;
export type Stall = (typeof Stall)[keyof typeof Stall];

/** These stalls end without any client action and are followed by replies, so a stopping server waits for them. */
export const PASSING_STALLS: ReadonlySet<Stall> = new Set([
  Stall.Drain,
  Stall.Confirm,
  Stall.Command,
  Stall.Event,
  Stall.Turn,
  Stall.Start,
]);

/** A command whose reply is pending, until it replies or its client disconnects. */
export interface LateCommand {
  readonly onGone: () => void;
  readonly unblock: Unblock | undefined;
  readonly withdraw: Withdraw | undefined;
}

/** The lookahead for a client's pipeline of reads. One serves all connections, because each clears it before and after it decodes. */
export const lookahead: Lookahead = new Lookahead();

/** Prefetches for the next requests, because a read is usually followed by reads. Returns the offset up to which it has looked. */
export function readAhead(
  client: ClientStream,
  { isInline, isSkipping, refusalText, limits }: Decoder,
  buffer: Buffer,
  from: number,
  to: number,
): number {
  if (client.lastCommand?.kind !== "read" || client.user === null) return from;
  // The lookahead parses requests in place of the client's decoder, so that decoder must have no state that would go
  // stale.
  if (isInline || isSkipping || refusalText !== null) return from;
  const { prefetcher } = client.host.replica.keyspace;
  return lookahead.readRequests(prefetcher, buffer, from, to, limits);
}

/**
 * Checks a large request by its first arguments, so that memory for the rest is used only if the client may run the command.
 * Errors have the same precedence as for complete requests: unknown command, wrong arity, permission denied.
 */
export class UnreadRequestGate implements RequestGate {
  readonly #table: CommandTable;
  readonly #nameRefusal: (command: CommandSpec) => string | null;

  /** `nameRefusal` returns an error if the client may not run the command with any arguments, and null otherwise. */
  constructor(table: CommandTable, nameRefusal: (command: CommandSpec) => string | null) {
    this.#table = table;
    this.#nameRefusal = nameRefusal;
  }

  evaluate(argv: Argv, argumentCount: number): string | null {
    const command = this.#table.resolve(argv);
    if (command === null) return this.#table.refusal(argv);
    // The subcommand's name has not arrived in full, so it is longer than any valid one.
    if (argv.count === 1 && argumentCount > 1 && this.#isContainer(command)) {
      return `ERR unknown subcommand. Try ${command.name.toUpperCase()} HELP.`;
    }
    if (!acceptsCount(command.arity, argumentCount)) return wrongArityText(command);
    return this.#nameRefusal(command);
  }

  /** Also true for the command that a container runs without a subcommand, which has the same name. */
  #isContainer(command: CommandSpec): boolean {
    return this.#table.byName(command.name)?.kind === "container";
  }
}
