import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { memoryFacts, memoryLimit } from "../../../src/platform/os/memory-limit.ts";

const MACHINE = { bytes: 8000, isOfGroup: false };
const OWN = { bytes: 2000, isOfGroup: true, isInherited: false };
const INHERITED = { bytes: 2000, isOfGroup: true, isInherited: true };
const UNLIMITED = "9223372036854771712";

// Each row has the content of /proc/self/cgroup, and the files below /sys/fs/cgroup.
it.each<[string, string, Record<string, string>, object]>([
  ["no cgroups", "", {}, MACHINE],
  ["no limit", "0::/a/b", { "a/b/memory.max": "max", "a/memory.max": "max" }, MACHINE],
  ["a limit above the machine's memory", "0::/a", { "a/memory.max": "9000" }, MACHINE],
  ["a soft limit", "0::/a", { "a/memory.max": "max", "a/memory.high": "1000" }, MACHINE],
  ["both limits", "0::/a", { "a/memory.max": "2000", "a/memory.high": "1000" }, OWN],
  ["a cgroup namespace", "0::/", { "memory.max": "2000" }, OWN],
  ["colons in the path", "0::/a:b", { "a:b/memory.max": "2000" }, OWN],
  ["a higher parent", "0::/a/b", { "a/b/memory.max": "2000", "a/memory.max": "3000" }, OWN],
  ["a lower parent", "0::/a/b", { "a/b/memory.max": "3000", "a/memory.max": "2000" }, INHERITED],
  ["a grandparent", "0::/a/b/c", { "a/b/c/cgroup.procs": "1", "a/memory.max": "2000" }, INHERITED],
  ["version 1", "4:cpu,memory:/a\n0::/", { "memory/a/memory.limit_in_bytes": "2000" }, OWN],
  [
    "a soft limit of version 1",
    "4:memory:/a",
    { "memory/a/memory.limit_in_bytes": UNLIMITED, "memory/a/memory.soft_limit_in_bytes": "1000" },
    MACHINE,
  ],
  [
    "a container of version 1 that sees the host's path",
    "4:memory:/docker/abc",
    { "memory/memory.limit_in_bytes": "2000" },
    OWN,
  ],
  [
    "an invisible parent of version 1",
    "4:memory:/docker/abc",
    {
      "memory/memory.limit_in_bytes": UNLIMITED,
      "memory/memory.stat": "rss 5\nhierarchical_memory_limit 2000",
    },
    INHERITED,
  ],
])("the memory limit is the lowest hard limit with %s", (_name, groups, files, expected) => {
  const root = mkdtempSync(join(tmpdir(), "ferrite-cgroup-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  };
  write("proc/self/cgroup", groups);
  for (const [path, text] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, text);
  expect(memoryLimit(root, MACHINE.bytes)).toEqual(expected);
});

it("a limit counts as the node's own only if no parent sets it and no other node shares it", () => {
  expect(memoryFacts(1, OWN)).toEqual({ memoryLimitBytes: 2000, memoryShareBytes: 2000 });
  expect(memoryFacts(5, OWN)).toEqual({ memoryShareBytes: 400 });
  expect(memoryFacts(1, INHERITED)).toEqual({ memoryShareBytes: 2000 });
  expect(memoryFacts(1, MACHINE)).toEqual({ memoryShareBytes: 8000 });
});
