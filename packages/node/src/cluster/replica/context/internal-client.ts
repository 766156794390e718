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

class CapturedReply extends SilentReply {
  errorText: string | null = null;
  count = 0;
  text: string | null = null;

  override error(text: string): void {
    this.errorText = text;
  }

  override bulkText(text: string): void {
    this.text = text;
  }

  override integer(value: number | bigint): void {
    this.count = Number(value);
  }
}

/** Each instance serves a single write. */
export class InternalClient implements WriteClient {
  readonly #reply: CapturedReply = new CapturedReply();
  readonly #done: (outcome: InternalOutcome) => void;

  constructor(done: (outcome: InternalOutcome) => void) {
    this.#done = done;
  }

  replyForWrite(): Reply {
    return this.#reply;
  }

  writeApplied(index: Index): void {
    const { errorText, count, text } = this.#reply;
    this.#done(errorText === null ? { ok: true, index, count, text } : { ok: false, errorText });
  }

  writeFailed(errorText: string): void {
    this.#done({ ok: false, errorText });
  }
}
