/**
 * The commands that make a large stream. Its groups come first and whole, by RESTORE: no other command says when a consumer was last
 * seen, or makes an entry pending that was deleted.
 */
import { cutStream, payloadFooter } from "@ferrite/node/rdb";
import type { Word } from "../connection/resp-value.ts";

/** For type and value. @throws RdbValueError when it is damaged, before the first command */
export function* streamParts(name: Buffer, encoded: Buffer): Generator<readonly Word[]> {
  const { rest, entries, facts, groups } = cutStream(encoded);
  yield ["RESTORE", name, "0", Buffer.concat([rest, payloadFooter(rest)])];
  for (const { id, fields } of entries) yield ["XADD", name, idText(id), ...fields];
  const added = facts.entriesAdded === null ? [] : ["ENTRIESADDED", String(facts.entriesAdded)];
  yield ["XSETID", name, idText(facts.lastId), ...added];
  // Redis 6.2 did not count what groups have read, and RESTORE has taken that for nothing: so it becomes unknown again.
  for (const group of groups.filter(({ entriesRead }) => entriesRead === null)) {
    yield ["XGROUP", "SETID", name, group.name, idText(group.lastId)];
  }
}

function idText(id: Buffer): string {
  return `${id.readBigUInt64BE(0)}-${id.readBigUInt64BE(8)}`;
}
