/** The client of an internal write, which captures the reply as a value instead of RESP bytes. */
import type { Index } from "@ferrite/raft";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";

export type InternalOutcome =
  | {
      readonly ok: true;
      readonly index: Index;
      readonly count: number;
      readonly text: string | null;
    }
  | { readonly ok: false; readonly errorText: string };

export function errorOf(
  outcome: { readonly ok: true } | { readonly ok: false; readonly errorText: string },
): string | null {
  return outcome.ok ? null : outcome.errorText;
}

/** Each instance serves a single write, and is its own reply. */
export class InternalClient extends SilentReply implements WriteClient {
  readonly #done: (outcome: InternalOutcome) => void;
  #errorText: string | null = null;
  #count = 0;
  #text: string | null = null;

  constructor(done: (outcome: InternalOutcome) => void) {
    super();
    this.#done = done;
  }

  override error(text: string): void {
    this.#errorText = text;
  }

  override bulkText(text: string): void {
    this.#text = text;
  }

  override integer(value: number | bigint): void {
    this.#count = Number(value);
  }

  replyForWrite(): Reply {
    return this;
  }

  writeApplied(index: Index): void {
    const [errorText, count, text] = [this.#errorText, this.#count, this.#text];
    this.#done(errorText === null ? { ok: true, index, count, text } : { ok: false, errorText });
  }

  writeFailed(errorText: string): void {
    this.#done({ ok: false, errorText });
  }
}
