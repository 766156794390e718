import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/engine/commands/all-commands.ts";
import type { RunnableCommand } from "../../../src/engine/commands/command.ts";
import { LevelGate } from "../../../src/server/redis/client/level-gate.ts";

const TABLE = createCommandTable();
const command = (name: string): RunnableCommand => TABLE.byName(name) as RunnableCommand;
const NEW_WRITE = command("hset");
const NEW_READ = command("hget");

describe("a command that not all members know", () => {
  it("is refused with what to do, writes and reads, until the cluster has reached its level (O13)", () => {
    let level = 1;
    const gate = new LevelGate(() => level);
    expect(gate.refusal(NEW_WRITE)).toMatch(
      /^REFUSED HSET has to wait until all members run a version that knows it: .* level 1, it needs 2\. Upgrade/,
    );
    expect(gate.refusal(NEW_READ)).toMatch(/^REFUSED HGET /);
    for (const name of ["set", "get", "copy", "scan", "info", "config|set"]) {
      expect(gate.refusal(command(name))).toBeNull();
    }
    level = 2;
    expect([gate.refusal(NEW_WRITE), gate.refusal(NEW_READ)]).toEqual([null, null]);
  });
});
