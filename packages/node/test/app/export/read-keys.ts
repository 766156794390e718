import { tmpdir } from "node:os";
import { refuseLost } from "../../../src/app/export/lost-values.ts";
import { readStateKeys } from "../../../src/app/export/state-keys.ts";

/** The keys of a snapshot that has only resident strings. */
export function readKeys(pieces: readonly Buffer[]) {
  const keys: { name: string; value: string; expireAtMs: number }[] = [];
  readStateKeys(
    { snapshot: pieces.values(), readSegment: refuseLost, nodeFiles: null },
    {
      onHeader: () => undefined,
      onString: ({ buffer, keyStart, keyEnd, valueEnd, expireAtMs }) =>
        keys.push({
          name: buffer.toString("utf8", keyStart, keyEnd),
          value: buffer.toString("utf8", keyEnd, valueEnd),
          expireAtMs,
        }),
      onKey: refuseLost,
      onLost: refuseLost,
      onWork: () => undefined,
    },
    { temporary: tmpdir() },
  );
  return keys;
}
