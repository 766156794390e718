import type { MemberList } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../../command.ts";
import { readCombination, type CombinationRequest } from "./combination-request.ts";
import { unite, type Combine } from "./combinations.ts";
import { memberForm } from "../member-reply.ts";
import { storeMembers } from "../store-members.ts";

/** ZUNION, ZINTER and ZDIFF. */
export function replyCombination(
  context: KeyContext,
  name: "zunion" | "zinter" | "zdiff",
  combine: Combine,
): void {
  const { reply } = context;
  const form = { hasWeights: name !== "zdiff", hasScores: true, hasLimit: false };
  const request = readCombination(context, 1, name, form);
  if (request === null) return;
  const members = inOrder(context, request, combine);
  const memberShape = memberForm(reply, request.withScores);
  reply.array(memberShape === "flat" ? members.count * 2 : members.count);
  for (let place = 0; place < members.count; place++) {
    const { buffer, start, end, score } = members.seek(place);
    if (memberShape === "pairs") reply.array(2);
    reply.bulkRange(buffer, start, end);
    if (memberShape !== "alone") reply.double(score);
  }
}

/** ZUNIONSTORE, ZINTERSTORE and ZDIFFSTORE. */
export function storeCombination(
  context: WriteContext,
  name: "zunionstore" | "zinterstore" | "zdiffstore",
  combine: Combine,
): void {
  const form = { hasWeights: name !== "zdiffstore", hasScores: false, hasLimit: false };
  const request = readCombination(context, 2, name, form);
  if (request === null) return;
  storeMembers(context, 1, name, inOrder(context, request, combine));
}

function inOrder(context: KeyContext, request: CombinationRequest, combine: Combine): MemberList {
  const { sources } = request;
  const expected =
    combine === unite ? sources.reduce((most, { source }) => Math.max(most, source.length), 0) : 0;
  const members = context.keyspace.sets.memberList(expected);
  combine(request, (member, score) => members.add(member, score, request.aggregate));
  members.sortByScore();
  return members;
}
