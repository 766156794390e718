import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { RunnableCommand } from "../../../src/engine/commands/command.ts";
import { LevelGate } from "../../../src/server/redis/client/connection-host.ts";
import { FEATURE_LEVEL_MIN, RELEASED_LEVEL } from "../../../src/engine/feature-level.ts";

const TABLE = createCommandTable();
const command = (name: string): RunnableCommand => TABLE.byName(name) as RunnableCommand;

describe("the check of commands against the cluster's feature level", () => {
  it("refuses a command that not all members support yet, and tells the operator to upgrade (O13)", () => {
    let level = RELEASED_LEVEL;
    const gate = new LevelGate(() => level);
    const newer = { ...command("hget"), needsLevel: RELEASED_LEVEL + 1 };
    expect(gate.refusal(newer)).toMatch(
      /^REFUSED HGET has to wait until all members run a version that knows it: .* level 12, it needs 13\. Upgrade/,
    );
    for (const name of ["set", "eval", "json.get", "ft.alter"])
      expect(gate.refusal(command(name))).toBeNull();
    level++;
    expect(gate.refusal(newer)).toBeNull();
  });

  it.each([FEATURE_LEVEL_MIN, RELEASED_LEVEL - 1])(
    "refuses writes, scripts and JSON commands at the old feature level %i, but allows GET and INFO",
    (level) => {
      const gate = new LevelGate(() => level);
      for (const name of ["set", "blpop", "eval", "fcall", "json.get"])
        expect(gate.refusal(command(name)), name).toMatch(/^LOADING .* a release before 0\.4\.0$/);
      for (const name of ["get", "info", "ferrite.status"])
        expect(gate.refusal(command(name))).toBeNull();
    },
  );
});
