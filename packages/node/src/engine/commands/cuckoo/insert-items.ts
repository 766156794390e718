/** The shared implementation of CF.INSERT and CF.INSERTNX. */
import type { Argv } from "../../resp/argv.ts";
import { arg, KEY, multiple, optional, word } from "../builders.ts";
import type { CommandArgument, CommandSpec, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { readInteger } from "../sketch/options.ts";
import { DEFAULT_CAPACITY, DEFAULTS, filterToFill } from "./found-filter.ts";

export const INSERT_ARGUMENTS: readonly CommandArgument[] = [
  KEY,
  optional(arg("capacity", "integer", "CAPACITY")),
  optional(word("NOCREATE")),
  word("ITEMS"),
  multiple(arg("item", "string")),
];

interface Options {
  readonly capacity: number;
  readonly mayCreate: boolean;
  readonly itemsAt: number;
}

/** With `onlyNew`, items that are already present are skipped. */
export function insertItems(
  context: WriteContext,
  command: Pick<CommandSpec, "name">,
  onlyNew: boolean,
): void {
  const { argv, reply } = context;
  const options = readOptions(argv, command);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  const filter = filterToFill(context, options.mayCreate ? options.capacity : null);
  if (filter === null) return;
  let isChanged = false;
  reply.array(argv.count - options.itemsAt);
  for (let index = options.itemsAt; index < argv.count; index++) {
    const [start, end] = [argv.starts[index], argv.ends[index]];
    const outcome = onlyNew
      ? filter.addNew(argv.buffer, start, end)
      : filter.add(argv.buffer, start, end);
    isChanged ||= outcome === true;
    if (outcome === true && !onlyNew) reply.boolean(true);
    else reply.integer(outcome === null ? 0 : outcome ? 1 : -1);
  }
  if (isChanged) context.changed(1, KeyEvent.Module, command.name);
}

/** Returns the options, or an error text. */
function readOptions(argv: Argv, command: Pick<CommandSpec, "name">): Options | string {
  let capacity = DEFAULT_CAPACITY;
  let mayCreate = true;
  let itemsAt = 0;
  for (let index = 2; index < argv.count && itemsAt === 0; index++) {
    if (argv.isWord(index, "ITEMS")) itemsAt = index + 1;
    else if (argv.isWord(index, "NOCREATE")) mayCreate = false;
    else if (argv.isWord(index, "CAPACITY")) {
      index++;
      if (index === argv.count) return wrongArityText(command);
      capacity = readInteger(argv, index);
      if (Number.isNaN(capacity)) return "Bad capacity";
      if (capacity < 2 * DEFAULTS.bucketSize) return "Capacity must be at least (BucketSize * 2)";
    } else return "Unknown argument received";
  }
  if (itemsAt === 0 || itemsAt === argv.count) return wrongArityText(command);
  return { capacity, mayCreate, itemsAt };
}
