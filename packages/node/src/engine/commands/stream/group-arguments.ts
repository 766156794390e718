/** Option parsing and group lookup for the XGROUP subcommands. */
import { UNKNOWN_READ, type EntryRef, type Counter } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { noGroupOfKey, openGroup, openStream } from "./open-stream.ts";
import { subcommandSyntaxText } from "../registry/refusal.ts";

const NO_KEY =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.";
const FIRST_OPTION = 5;

export interface GroupOptions {
  makesStream: boolean;
  entriesRead: Counter;
}

/** Returns null after an error reply. */
export function readGroupOptions(
  context: KeyContext,
  takesMakeStream: boolean,
): GroupOptions | null {
  const { argv, reply } = context;
  const options: GroupOptions = { makesStream: false, entriesRead: UNKNOWN_READ };
  let problem: string | null = null;
  for (let index = FIRST_OPTION; index < argv.count && problem === null; index += 1) {
    if (takesMakeStream && argv.isWord(index, "MKSTREAM")) {
      options.makesStream = true;
    } else if (argv.isWord(index, "ENTRIESREAD") && index + 1 < argv.count) {
      index += 1;
      const read = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (read === null) problem = NOT_AN_INTEGER;
      else if (read < UNKNOWN_READ) problem = "ERR value for ENTRIESREAD must be positive or -1";
      else options.entriesRead = read;
    } else {
      problem = subcommandSyntaxText(context.argv, "XGROUP");
    }
  }
  if (problem === null) return options;
  reply.error(problem);
  return null;
}

/** Opens the stream, which must exist unless `makesStream` is set. Returns OTHER_TYPE after an error reply. */
export function openStreamOfGroup(context: KeyContext, makesStream: boolean): EntryRef {
  const ref = openStream(context, 2);
  if (ref !== 0 || makesStream) return ref;
  context.reply.error(NO_KEY);
  return OTHER_TYPE;
}

/** Opens the stream and the group, which must exist. Returns false after an error reply. */
export function openExistingGroup(context: KeyContext): boolean {
  const ref = openStreamOfGroup(context, false);
  if (ref === OTHER_TYPE) return false;
  if (openGroup(context, ref, 3)) return true;
  context.reply.error(noGroupOfKey(context, 2, 3));
  return false;
}

/** A group cannot have read more entries than the open stream ever had. */
export function entriesReadOf(
  { keyspace, olderRedis }: WriteContext,
  { entriesRead }: GroupOptions,
): Counter {
  const { added } = keyspace.streams.head;
  return !olderRedis?.acceptsAnyEntriesRead && entriesRead > added ? added : entriesRead;
}
