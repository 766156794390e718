/** The shared implementation of COMMAND GETKEYS and COMMAND GETKEYSANDFLAGS. */
import type { EdgeContext } from "../edge-command.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { acceptsCount } from "../../../engine/commands/registry/refusal.ts";
import { extractKeys, hasKeys } from "../../../engine/commands/registry/key-extraction.ts";
import { replyWords } from "./reply-info.ts";
import type { TableView } from "./table-view.ts";

/** The quoted request begins at this argument. */
const REQUEST_START = 2;

export function replyRequestKeys(
  { argv, reply }: EdgeContext,
  table: TableView,
  { withFlags }: { readonly withFlags: boolean },
): void {
  const request = new Argv();
  request.reset(argv.buffer);
  for (let index = REQUEST_START; index < argv.count; index++) {
    request.push(argv.starts[index], argv.ends[index]);
  }
  const command = table.resolve(request);
  if (command === null) {
    reply.error("ERR Invalid command specified");
    return;
  }
  if (!hasKeys(command)) {
    reply.error("ERR The command has no key arguments");
    return;
  }
  if (!acceptsCount(command.arity, request.count)) {
    reply.error("ERR Invalid number of arguments specified for command");
    return;
  }
  const keys = extractKeys(command, request);
  if (keys === null || (keys.length === 0 && !command.flags.includes("no_mandatory_keys"))) {
    reply.error("ERR Invalid arguments specified for command");
    return;
  }
  reply.array(keys.length);
  for (const key of keys) {
    if (withFlags) reply.array(2);
    reply.bulk(request.bytes(key.index));
    if (withFlags) replyWords(reply, key.flags);
  }
}
