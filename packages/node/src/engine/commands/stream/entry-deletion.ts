/** The implementation of XDELEX and XACKDEL. */
import { StreamId } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { arg, block, multiple } from "../builders.ts";
import type { CommandArgument, WriteContext } from "../command.ts";
import { integerAt } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { closeGroup, openGroup, openStream } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { isReferenced, policyAt, removeReferences, type ReferencePolicy } from "./references.ts";

export const IDS_ARGUMENT: CommandArgument = {
  ...block("ids", arg("numids", "integer"), multiple(arg("id", "string"))),
  token: "IDS",
};

const NOT_FOUND = -1;
const DELETED = 1;
const STILL_REFERENCED = 2;

interface Options {
  policy: ReferencePolicy | null;
  first: number;
  count: number;
}

const id = new StreamId();

/** With `acknowledges`, argument 2 is a group, and only entries that are pending in it are deleted. */
export function deleteEntries(context: WriteContext, acknowledges: boolean): void {
  const { argv, keyspace, reply } = context;
  const { streams } = keyspace;
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  const options = readOptions(argv, acknowledges ? 3 : 2);
  if (typeof options === "string") return reply.error(options);
  const { policy, first, count } = options;
  if (acknowledges ? !openGroup(context, ref, 2) : ref === 0) {
    reply.array(count);
    for (let left = count; left > 0; left -= 1) reply.integer(NOT_FOUND);
    return;
  }
  for (let index = first; index < first + count; index += 1) {
    if (!parseId(context, index, id)) return;
  }
  const lengthBefore = streams.head.length;
  reply.array(count);
  for (let index = first; index < first + count; index += 1) {
    parseId(context, index, id);
    reply.integer(deleteEntry(context, policy, acknowledges));
  }
  streams.close();
  context.effects?.addRequest();
  if (streams.head.length < lengthBefore) context.changed(1, KeyEvent.Stream, "xdel");
}

function deleteEntry(
  context: WriteContext,
  policy: ReferencePolicy | null,
  acknowledges: boolean,
): number {
  const { streams } = context.keyspace;
  if (acknowledges) {
    // The previous entry may have left another group open.
    openGroup(context, streams.head.ref, 2);
    if (!streams.group.acknowledge(id)) return NOT_FOUND;
    closeGroup(context, 2);
  }
  if (policy === "ACKED" && isReferenced(streams, id)) return STILL_REFERENCED;
  if (policy === "DELREF") removeReferences(streams, id);
  return streams.rows.delete(id) || acknowledges ? DELETED : NOT_FOUND;
}

function readOptions(argv: Argv, from: number): Options | string {
  const options: Options = { policy: null, first: 0, count: 0 };
  for (let index = from; index < argv.count; index += 1) {
    if (argv.isWord(index, "IDS") && index + 1 < argv.count) {
      options.first = index + 2;
      options.count = integerAt(argv, index + 1);
      if (!(options.count > 0)) return "ERR Number of IDs must be a positive integer";
      index += 1 + options.count;
      if (index >= argv.count)
        return "ERR The `numids` parameter must match the number of arguments";
    } else {
      if (options.policy !== null) return SYNTAX_ERROR;
      options.policy = policyAt(argv, index);
      if (options.policy === null) return SYNTAX_ERROR;
    }
  }
  return options;
}
