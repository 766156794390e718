import { expect, it } from "vitest";
import { encodeWords } from "../../../../../test/compat/requests.ts";
import { RenamedWrites } from "../../../src/cluster/replica/writes/renamed-writes.ts";
import type { WritePath } from "../../../src/cluster/replica/write-path.ts";
import { renamesMark, withoutMemory } from "../../../src/engine/state-machine/command-record.ts";

it("A renamed write command is logged under its original name, and keeps the metadata that precedes it in the log record", () => {
  const submitted: Buffer[] = [];
  const path = {
    submitRecord: (buffer: Buffer, start: number, end: number) => {
      submitted.push(buffer.subarray(start, end));
      return null;
    },
  } as unknown as WritePath;
  const writes = new RenamedWrites(path, new Map([["run", "eval"]]));
  const marked = (name: string): Buffer[] => {
    const command = encodeWords([name, "return 1", "1", "news"]);
    const reported = Buffer.concat([renamesMark("eval run"), command]);
    return [withoutMemory(command), reported, withoutMemory(reported)];
  };
  for (const record of [...marked("run"), ...marked("get")]) {
    writes.submitRecord(record, 0, record.length, {} as never, 0);
  }
  expect(submitted).toEqual([...marked("eval"), ...marked("get")]);
});
