/** CLI commands whose standard output cannot be written. */
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BACKUPS_MAX } from "../../packages/node/src/cluster/replica/snapshots/backups.ts";
import { FERRITE, TestCluster } from "./harness/cluster.ts";

const FULL_DISK = "/dev/full";

describe.skipIf(!existsSync(FULL_DISK))("With standard output on a full disk", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 1 });
    await cluster.call(0, "ACL", "SETUSER", "reader");
  });
  afterAll(() => cluster.close());

  function ferrite(...words: readonly string[]): string {
    const output = openSync(FULL_DISK, "w");
    const args = [FERRITE, ...words, "--port", String(cluster.nodes[0].port)];
    const { status, stderr } = spawnSync(process.execPath, args, {
      stdio: ["ignore", output, "pipe"],
      encoding: "utf8",
      timeout: 120_000,
    });
    closeSync(output);
    return `${status} ${stderr}`;
  }

  it.each(["user passwd reader --generate", "audit search --json", "status"])(
    "`ferrite %s` exits with code 1 and reports the write error",
    (line) => {
      expect(ferrite(...line.split(" "))).toMatch(
        /^1 .*standard output cannot be written: ENOSPC/s,
      );
    },
  );

  it("a backup that fails to write its output does not count towards the node's limit of concurrent backups", () => {
    for (let count = 0; count <= BACKUPS_MAX; count++) {
      expect(ferrite("backup", "-")).toMatch(/^1 .*standard output cannot be written: ENOSPC/s);
    }
  });
});
