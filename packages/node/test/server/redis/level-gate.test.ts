import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/engine/commands/all-commands.ts";
import type { RunnableCommand } from "../../../src/engine/commands/command.ts";
import { levelOfCommand } from "../../../src/server/redis/client/command-level.ts";
import { COLLECTIONS_LEVEL } from "../../../src/engine/feature-level.ts";
import { LevelGate } from "../../../src/server/redis/client/level-gate.ts";

const TABLE = createCommandTable();
const command = (name: string): RunnableCommand => TABLE.byName(name) as RunnableCommand;
/** On keys, and of no name that the first version had. */
const NEW_WRITE = { ...command("set"), name: "hset" } as RunnableCommand;
const NEW_READ = { ...command("get"), name: "hget" } as RunnableCommand;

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

  it("needs nothing to be said where it is specified", () => {
    expect(levelOfCommand(NEW_WRITE)).toBe(COLLECTIONS_LEVEL);
    expect(levelOfCommand({ ...command("ping"), name: "new" })).toBe(0);
    expect(levelOfCommand({ ...NEW_WRITE, needsLevel: 3 })).toBe(3);
  });
});
