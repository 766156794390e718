import { ValueType } from "@ferrite/storage";
import type { KeyContext } from "../../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import { memberForm, replyMembers } from "../member-reply.ts";
import { parseRangeRequest, walkRange, type RangeForm } from "./range-request.ts";

/** ZRANGE and its older relatives. */
export function readRange(context: KeyContext, form: RangeForm): void {
  const { argv, keyspace, reply } = context;
  const request = parseRangeRequest(argv, 1, form);
  if (typeof request === "string") {
    reply.error(request);
    return;
  }
  const ref = findOfTypeToRead(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.array(0);
    return;
  }
  const members = walkRange(keyspace, ref, request);
  replyMembers(reply, members, memberForm(reply, request.withScores));
}
