/**
 * The commands that make a large stream. Its groups come first and whole, by RESTORE: no other command says when a consumer was last
 * seen, or makes an entry pending that was deleted.
 */
import { cutStream, payloadFooter } from "@ferrite/node/rdb";
import type { Word } from "../connection/resp-value.ts";

/**
 * For type and value; one that commands can not make is left to RESTORE as a whole. With `replaces` the first command takes the place of
 * what the key has, unless it is refused. @throws RdbValueError when it is damaged, before the first command
 */
export function* streamParts(
  name: Buffer,
  encoded: Buffer,
  replaces: boolean,
): Generator<readonly Word[]> {
  const cut = cutStream(encoded);
  const first = cut?.rest ?? encoded;
  const payload = Buffer.concat([first, payloadFooter(first)]);
  yield ["RESTORE", name, "0", payload, ...(replaces ? ["REPLACE"] : [])];
  if (cut === null) return;
  const { entries, facts, groups } = cut;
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
