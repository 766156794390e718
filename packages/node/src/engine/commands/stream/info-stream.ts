/** Helpers of the XINFO subcommands. */
import type { Counter } from "@ferrite/storage";
import type { Reply } from "../../resp/reply.ts";
import type { KeyContext } from "../command.ts";
import { NO_SUCH_KEY } from "../error-texts.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStreamToRead } from "./open-stream.ts";

/** Opens the stream, which must exist. Returns false after an error reply. */
export function openStreamOfInfo(context: KeyContext): boolean {
  const ref = openStreamToRead(context, 2);
  if (ref === 0) context.reply.error(NO_SUCH_KEY);
  return ref !== 0 && ref !== OTHER_TYPE;
}

export function replyIfKnown(reply: Reply, value: Counter | null): void {
  if (value === null) reply.nullBulk();
  else reply.integer(value);
}
