import { expect, it, vi } from "vitest";
import type { AuditClock } from "../../../src/security/audit/clock.ts";
import type { FileReader } from "../../../src/security/audit/files/file-reader.ts";
import { PageReader, type Ring } from "../../../src/security/audit/page-reader.ts";

it("the audit log reader stops if sequence numbers go backwards from one read to the next, as in a tampered file", async () => {
  const [fifth, third] = [5, 3].map((sequence) => Buffer.from(`{"v":1,"seq":${sequence},"a":1}`));
  const above = vi
    .fn<FileReader["above"]>()
    .mockResolvedValueOnce([fifth])
    .mockResolvedValueOnce([third])
    .mockRejectedValue(new Error("read once more"));
  const files = { above } as unknown as FileReader;
  const reader = new PageReader({ oldestSequence: 10 } as Ring, files, {} as AuditClock);
  const page = await new Promise((resolve) => reader.newest(10, 10, resolve));
  expect(page).toEqual({ ok: true, lines: [third, fifth] });
});
