import { expect, it } from "vitest";
import { exportUsers } from "../../../src/app/export/exported-users.ts";
import { checkNode } from "../../../src/diagnostics/doctor/checkup.ts";
import { hasFullPermissions } from "../../../src/security/authorization/full-permissions.ts";
import { fastDigest, hashDigestSync } from "@ferrite/acl";
import { running, usersWith } from "../../diagnostics/doctor/support/checked.ts";

const HASH = hashDigestSync(fastDigest(Buffer.from("pw")), {
  iterations: 1000,
  salt: Buffer.alloc(16),
});
const ADMINISTRATOR = `on #${HASH} ~* &* +@all`;

/** Returns users under `acl-new-commands deny`, in a cluster that knows all commands except `unknown`. */
function denying(rules: Readonly<Record<string, string>>, unknown = "") {
  const users = usersWith(rules);
  users.setCommandPolicy({ policy: "deny", known: [] });
  const known = users.newCommands().filter((name) => name !== unknown);
  users.setCommandPolicy({ policy: "deny", known });
  return users;
}

it.each([
  ["~* &* +@all", true],
  ["allkeys allchannels allcommands +get", true],
  ["~* &* +@all -flushall", false],
  ["~* &* +@all -@dangerous", false],
  ["%R~* &* +@all", false],
  ["~* +@all", false],
  ["~* &* +@all db=0", false],
])(
  "hasFullPermissions gives the same result under both values of acl-new-commands: for the rules %s it is %s",
  (rules, expected) => {
    for (const users of [usersWith({ u: rules }), denying({ u: rules })])
      expect(hasFullPermissions(users.get("u")!)).toBe(expected);
  },
);

it("the doctor's security check counts users with full permissions under acl-new-commands deny", async () => {
  const users = denying({ admin: ADMINISTRATOR, rescue: ADMINISTRATOR });
  const results = await checkNode(running({ "audit-stdout": "yes" }, { users }), "security");
  const symptoms = Object.fromEntries(results.map(({ check, symptom }) => [check, symptom]));
  expect(symptoms["users-administrators"]).toBe("2 users with a password have full permissions");
  expect(symptoms["audit"]).toContain("standard output");
});

it("an export of users for Redis keeps +@all under acl-new-commands deny, unless the user is denied a new command", () => {
  const exported = (unknown: string): string =>
    exportUsers(denying({ admin: ADMINISTRATOR }, unknown).record(), {
      server: "redis",
      version: 808,
    }).file.toString();
  expect(exported("")).toContain("user admin on resetpass ~* &* +@all\n");
  expect(exported("getdel")).toContain("+getex");
  expect(exported("getdel")).not.toMatch(/\+@all|\+getdel/);
});
