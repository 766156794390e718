import { describe, expect, it } from "vitest";
import { Verdict } from "../src/access-request.ts";
import { createUserTable, type UserTable } from "../src/user-table.ts";
import { explainAccess } from "../src/explain.ts";
import { commandNames, testCatalogue } from "./support/catalogue.ts";
import { request } from "./support/requests.ts";

const NEW = ["getex", "config"];
const older = testCatalogue(NEW);
const newer = testCatalogue();
const known = commandNames(older);

/** Returns a user table that the older version created and the newer version restored. */
function upgraded(policy: "allow" | "deny", ...rules: string[]): UserTable {
  const before = createUserTable(older);
  expect(before.setUser("u", ["~*", "&*", ...rules], 0).ok).toBe(true);
  expect(before.setCommandPolicy({ policy, known }).ok).toBe(true);
  const after = createUserTable(newer);
  after.restore(before.record());
  expect(after.stateHash()).toBe(before.stateHash());
  return after;
}

function may(table: UserTable, command: string): boolean {
  return table.get("u")?.check(request(newer, { command })) === Verdict.Allowed;
}

describe("commands that a later Ferrite version adds (S10)", () => {
  it("are listed by newCommands() under both the allow and the deny policy, but only if the older version recorded which commands it knew", () => {
    for (const policy of ["allow", "deny"] as const) {
      expect(upgraded(policy).newCommands()).toEqual([
        "getex",
        "config",
        "config|get",
        "config|set",
      ]);
    }
    expect(createUserTable(newer).newCommands()).toEqual([]);
  });

  it("are covered by existing category rules at once under the allow policy", () => {
    const table = upgraded("allow", "+@all", "-@admin");
    expect([may(table, "getex"), may(table, "config"), may(table, "config|get")]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it.each([[["+@all"]], [["+@write", "+@slow"]], [["+@all", "-@admin", "+@string"]]])(
    "are not granted by the rules %j under the deny policy, while the older commands stay allowed",
    (rules) => {
      const table = upgraded("deny", ...rules);
      expect([may(table, "getex"), may(table, "config"), may(table, "set")]).toEqual([
        false,
        false,
        true,
      ]);
      expect(table.get("u")?.isUnrestricted).toBe(false);
    },
  );

  it("can be granted by name under the deny policy, and stay granted until a later rule removes their category", () => {
    const table = upgraded("deny", "+@all");
    table.setUser("u", ["+getex"], 0);
    expect(may(table, "getex")).toBe(true);
    expect(table.get("u")?.describe()).toBe("user u off ~* &* +@all +getex");
    table.setUser("u", ["+@write", "+@string"], 0);
    expect(may(table, "getex")).toBe(true);
    table.setUser("u", ["-@write"], 0);
    expect(may(table, "getex")).toBe(false);
    const copy = createUserTable(newer);
    copy.restore(table.record());
    expect(copy.stateHash()).toBe(table.stateHash());
    expect(may(copy, "getex")).toBe(false);
  });

  it("are allowed once they are added to the list of known commands, which reports the affected users as changed", () => {
    const table = upgraded("deny", "+@all");
    const before = table.get("u");
    const outcome = table.setCommandPolicy({
      policy: "deny",
      known: [...known, ...table.newCommands()],
    });
    expect(table.newCommands()).toEqual([]);
    expect(may(table, "getex")).toBe(true);
    expect(table.get("u")?.isUnrestricted).toBe(true);
    if (!outcome.ok) throw new Error(outcome.errorText);
    expect(outcome.change).toMatchObject({ kind: "policy", revision: 3, removed: [] });
    expect(outcome.change?.changed).toContainEqual({ before, after: table.get("u") });
    expect(table.byId(before?.id ?? -1)).toBe(table.get("u"));
  });

  it("are explained as denied by the acl-new-commands setting under the deny policy", () => {
    const user = upgraded("deny", "+@all").get("u");
    if (user === undefined) throw new Error("the user is not there");
    expect(explainAccess(user, request(newer, { command: "getex" })).lines[1]).toBe(
      "own rules: no: 'getex' is denied by acl-new-commands: it is new, and no rule allows it by name",
    );
  });

  it.each([
    [{ policy: "maybe", known: [] }],
    [{ policy: "deny" }],
    [{ policy: "deny", known: [5] }],
    ["deny"],
  ])(
    "are governed by a stored policy, and restoring the user table fails if that policy is malformed, as in %j",
    (commands) => {
      const record = { ...createUserTable(newer).record(), commands };
      expect(() => createUserTable(newer).restore(record)).toThrow(
        expect.objectContaining({ code: "MALFORMED_USERS" }),
      );
    },
  );
});
