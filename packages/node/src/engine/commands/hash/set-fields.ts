/** What HSET and HMSET do. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { openHashToWrite } from "./open-hash.ts";

const field = new ArgumentRange();
const value = new ArgumentRange();

/** Sets the fields from argument 2 on, each to the value behind it. How many are new, or null after an error answer. */
export function setFields(context: WriteContext, commandName: string): number | null {
  const { argv, keyspace, reply } = context;
  if (argv.count % 2 === 1) {
    reply.error(`ERR wrong number of arguments for '${commandName}' command`);
    return null;
  }
  if (!openHashToWrite(context)) return null;
  let added = 0;
  for (let index = 2; index < argv.count; index += 2) {
    if (keyspace.hashes.put(field.set(argv, index), value.set(argv, index + 1))) added++;
  }
  context.changed(1, KeyEvent.Hash, "hset");
  return added;
}
