/**
 * A connection for requests that may run twice. It is opened anew when it breaks, and what the other side can not do at the
 * moment is asked again: a node that restarts, or a cluster without a leader, does not end what takes hours.
 */
import { CliError } from "../errors.ts";
import { Requester, type NodeSession } from "./node-session.ts";
import { RespError, type RespValue, type Word } from "./resp-value.ts";

/** A person has to look at what takes longer. */
const PATIENCE_MS = 600_000;
const RETRY_DELAY_MS = 1000;
const TEMPORARY = /^(?:CLUSTERDOWN|UNKNOWNOUTCOME|LOADING|NOSPACE|TRYAGAIN|MASTERDOWN|BUSY)\b/;

export interface PatientOptions {
  /** @throws CliError */
  readonly open: () => Promise<NodeSession>;
  /** Told once for each time of trouble. */
  readonly onTrouble: (problem: string) => void;
}

export class PatientSession extends Requester {
  readonly where: string;
  readonly #options: PatientOptions;
  #session: Promise<NodeSession>;
  #isInTrouble = false;
  #isClosed = false;

  private constructor(first: NodeSession, options: PatientOptions) {
    super();
    this.where = first.where;
    this.#options = options;
    this.#session = Promise.resolve(first);
  }

  /** Who is not there at the beginning is not waited for. @throws CliError */
  static async open(options: PatientOptions): Promise<PatientSession> {
    return new PatientSession(await options.open(), options);
  }

  /** @throws CliError for what does not pass by itself, or takes longer than 10 minutes */
  async ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    const endMs = performance.now() + PATIENCE_MS;
    for (;;) {
      const session = this.#session;
      const outcome = await this.#try(session, requests);
      if (!(outcome instanceof CliError)) {
        this.#isInTrouble = false;
        return outcome;
      }
      if (this.#isClosed || performance.now() > endMs) throw outcome;
      if (!this.#isInTrouble) this.#options.onTrouble(outcome.message);
      this.#isInTrouble = true;
      this.repeats++;
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
      // Others that were under way on the same connection may have opened the next one already.
      if (this.#session === session && outcome.code === "unreachable") this.#reopen(session);
    }
  }

  close(): void {
    this.#isClosed = true;
    endSession(this.#session);
  }

  #reopen(broken: Promise<NodeSession>): void {
    endSession(broken);
    this.#session = this.#options.open();
    // It is told to who asks next.
    this.#session.catch(() => undefined);
  }

  /** What is worth another try, as an error. */
  async #try(
    session: Promise<NodeSession>,
    requests: readonly (readonly Word[])[],
  ): Promise<readonly RespValue[] | CliError> {
    try {
      const replies = await (await session).ask(requests);
      const refusal = replies.find(
        (reply) => reply instanceof RespError && TEMPORARY.test(reply.text),
      );
      if (!(refusal instanceof RespError)) return replies;
      return new CliError("refused", `${this.where}: ${refusal.text}`);
    } catch (error) {
      if (error instanceof CliError && error.code === "unreachable") return error;
      throw error;
    }
  }
}

export function endSession(session: Promise<{ close(): void }>): void {
  void session.then(
    (opened) => opened.close(),
    // One that was never opened needs no end.
    () => undefined,
  );
}
