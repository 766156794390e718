import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { FirstShardFile } from "../../../src/cluster/discovery/first-shard-file.ts";
import { FILE_SEEDS_MAX } from "../../../src/cluster/discovery/limits.ts";

const WAIT = { timeout: 30_000 };

it("a node reloads first-shard-file, which lists nodes of the first shard, when the file changes, and keeps the last valid list while the file is invalid", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-first-shard-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "first-shard");
  const warn = vi.fn<(fields: unknown) => void>();
  const file = new FirstShardFile(path, { warn });
  const expectWarning = (text: string): Promise<void> =>
    vi.waitFor(() => {
      file.nodes();
      expect(JSON.stringify(warn.mock.lastCall)).toContain(text);
    }, WAIT);
  await expectWarning(path);

  writeFileSync(path, "a=10.0.0.1:1 # replaced\na=10.0.0.2:2,\n");
  const nodes = [
    { name: "a", address: "10.0.0.1:1" },
    { name: "a", address: "10.0.0.2:2" },
  ];
  await expect.poll(() => file.nodes(), WAIT).toEqual(nodes);
  writeFileSync(path, "b=10.0.0.3:3 10.0.0.4:4");
  await expectWarning("is not name=host:port");
  writeFileSync(path, "b=10.0.0.3:3\n".repeat(FILE_SEEDS_MAX + 1));
  await expectWarning(`between 1 and ${FILE_SEEDS_MAX} nodes`);
  expect(file.nodes()).toEqual(nodes);
});
