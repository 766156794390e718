import { createUserTable } from "@ferrite/acl";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { commandCatalogue } from "../../../src/engine/commands/registry/catalogue.ts";
import { UNSUPPORTED_COMMANDS } from "../../../src/engine/commands/registry/unsupported-commands.ts";

const table = createCommandTable();
const catalogue = commandCatalogue(table);

describe("the catalogue of commands", () => {
  it("gives every command and sub-command a unique number, without gaps", () => {
    const all = catalogue.commands.flatMap((command) => [command, ...command.subcommands]);
    expect(all.map(({ id }) => id).toSorted((a, b) => a - b)).toEqual(
      Array.from({ length: catalogue.size }, (_, id) => id),
    );
    for (const spec of table.commands)
      expect(catalogue.find(spec.name)?.id).toBe(catalogue.idOf(spec));
  });

  it("has a placeholder for each unsupported Redis command, and the command table implements none of these commands", () => {
    for (const [name] of UNSUPPORTED_COMMANDS) {
      expect(table.byName(name), name).toBeNull();
      expect(catalogue.find(name)?.isForeseen, name).toBe(true);
    }
  });

  it("lets ACL rules from Redis name commands that are not implemented yet (S15)", () => {
    const users = createUserTable(catalogue);
    const rules = [
      "on",
      "-@all",
      "+lpush",
      "+hget",
      "+client|pause",
      "+xgroup|create",
      "+@read",
      "-hgetall",
      "~*",
    ];
    expect(users.setUser("app", rules, 0).ok).toBe(true);
    expect(users.get("app")?.describe()).toBe(
      "user app on ~* resetchannels -@all +lpush +client|pause +xgroup|create +@read -hgetall",
    );
    expect(users.setUser("app", ["+nosuchcommand"], 0).ok).toBe(false);
  });
});
