/** Connections for an import, which are binary-safe and survive a restart of the server. */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { openSession, type OpenSessionOptions } from "../connection/operator-login.ts";
import type { World } from "../world.ts";
import { VALUE_BYTES_MAX } from "./keys.ts";
import { Requester, type NodeSession } from "../connection/node-session.ts";
import { pause } from "../stop-signal.ts";
import { CliError, unreachable } from "../errors.ts";
import { RespError, type RespValue, type Word } from "../connection/resp-value.ts";

/** A longer outage needs an operator. */
const RETRY_TIMEOUT_MS = 600_000;
const RETRY_DELAY_MS = 1000;
const TEMPORARY = /^(?:CLUSTERDOWN|UNKNOWNOUTCOME|LOADING|NOSPACE|TRYAGAIN|MASTERDOWN|BUSY)\b/;

type Connection = Requester & { close(): void };

export interface RetryingSessionOptions {
  /** @throws CliError */
  readonly open: () => Promise<Connection>;
  /** Called once per outage. */
  readonly onOutage: (problem: string) => void;
}

/**
 * A session for idempotent requests. It reconnects and retries after temporary errors, so that a node restart or an
 * election does not abort a job of several hours.
 */
export class RetryingSession extends Requester {
  readonly where: string;
  readonly #options: RetryingSessionOptions;
  #session: Promise<Connection>;
  #isInTrouble = false;
  #isClosed = false;

  private constructor(first: Connection, options: RetryingSessionOptions) {
    super();
    this.where = first.where;
    this.#options = options;
    this.#session = Promise.resolve(first);
  }

  /** The first connection is not retried. @throws CliError */
  static async open(options: RetryingSessionOptions): Promise<RetryingSession> {
    return new RetryingSession(await options.open(), options);
  }

  /** @throws CliError for a permanent error, or after ten minutes of retries */
  async ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    const endMs = performance.now() + RETRY_TIMEOUT_MS;
    for (;;) {
      const session = this.#session;
      const outcome = await this.#try(session, requests).catch(unreachable);
      if (!(outcome instanceof CliError)) {
        this.#isInTrouble = false;
        return outcome;
      }
      if (this.#isClosed || performance.now() > endMs) throw outcome;
      if (!this.#isInTrouble) this.#options.onOutage(outcome.message);
      this.#isInTrouble = true;
      this.repeats++;
      await pause(RETRY_DELAY_MS);
      if (this.#isClosed) throw outcome;
      // Another request on the same connection may have reconnected already.
      if (this.#session === session && outcome.code === "unreachable") this.#reopen(session);
    }
  }

  close(): void {
    this.#isClosed = true;
    endSession(this.#session);
  }

  #reopen(broken: Promise<Connection>): void {
    endSession(broken);
    this.#session = this.#options.open();
    // The next `ask` receives the error.
    this.#session.catch(() => undefined);
  }

  /** Returns an error for a temporary refusal. */
  async #try(
    session: Promise<Connection>,
    requests: readonly (readonly Word[])[],
  ): Promise<readonly RespValue[] | CliError> {
    const replies = await (await session).ask(requests);
    const refusal = replies
      .filter((reply) => reply instanceof RespError)
      .find(({ text }) => TEMPORARY.test(text));
    return refusal === undefined
      ? replies
      : new CliError("refused", `${this.where}: ${refusal.text}`);
  }
}

export function endSession(session: Promise<{ close(): void }>): void {
  void session.then(
    (opened) => opened.close(),
    // A session that failed to open needs no closing.
    () => undefined,
  );
}

/** latin1 keeps every byte, and a reply may hold a value of the maximum size. */
export const BYTES: OpenSessionOptions = {
  encoding: "latin1",
  answerBytesMax: 2 * VALUE_BYTES_MAX,
};

/**
 * Selects `database` again after each reconnect. The caller must close the session. @throws CliError if the server is
 * unreachable now
 */
export function openImportSession(
  world: World,
  flags: ConnectionFlags,
  sessionOptions: OpenSessionOptions = {},
  database = 0,
): Promise<RetryingSession> {
  return retrying(world, async () => {
    const session = await openSession(world, flags, { ...BYTES, ...sessionOptions });
    if (database !== 0) await session.askOne("SELECT", String(database));
    return session;
  });
}

/** A session that calls `open` again after each outage, and reports the outage. @throws CliError */
export function retrying(world: World, open: () => Promise<NodeSession>): Promise<RetryingSession> {
  const onOutage = (problem: string): void => world.complain(`ferrite: ${problem}; trying again`);
  return RetryingSession.open({ open, onOutage });
}
