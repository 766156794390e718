import { RdbFileWriter, type WrittenKey } from "../../../src/engine/rdb/file-writer.ts";

export type { WrittenKey };

/** An RDB file with these keys and function libraries. */
export async function* rdbPieces(
  contents: AsyncIterable<WrittenKey | { readonly code: Uint8Array }>,
  facts: ReadonlyMap<string, string>,
): AsyncGenerator<Buffer> {
  const writer = new RdbFileWriter(facts);
  for await (const item of contents) {
    if ("code" in item) writer.library(item.code);
    else writer.key(item);
    if (writer.isFull) yield writer.take();
  }
  yield writer.end();
}
