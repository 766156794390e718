/** Tests the two ways of bringing an ACL file into a running cluster: `ferrite user import` and ACL LOAD. */
import { hash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { OneNode, type CommandResult } from "./one-node.ts";

const ADMIN = `user admin on #${hash("sha256", "admin-password")} ~* &* +@all`;
const SHOP = `user shop on #${hash("sha256", "shop-password")} ~shop:* +get (~log:* +set)`;
const OPEN_DEFAULT = "user default on nopass ~* &* +@all";

let node: OneNode;
let admin: NodeSession;

beforeEach(async () => {
  node = await OneNode.start();
  admin = new NodeSession({ path: node.socketPath }, { tls: null, timeoutMs: 60_000 });
  await admin.askOne("ACL", "SETUSER", "admin", "on", ">admin-password", "~*", "&*", "+@all");
  await admin.askOne("ACL", "SETUSER", "backup", "on", ">backup-password", "+ferrite.backup");
  await admin.askOne("AUTH", "admin", "admin-password");
  await admin.askOne("ACL", "SETUSER", "default", "off");
});

afterEach(async () => {
  admin.close();
  await node.stop();
});

function writeAclFile(lines: readonly string[]): string {
  const path = join(node.directory, "data/acl.conf");
  writeFileSync(path, lines.join("\n"), { mode: 0o600 });
  return path;
}

function importUsers(lines: readonly string[], ...flags: string[]): Promise<CommandResult> {
  const environment = { FERRITE_PASSWORD: "admin-password" };
  return node.user(["import", writeAclFile(lines), "--user", "admin", ...flags], { environment });
}

async function aclList(): Promise<string[]> {
  return (await admin.askOne("ACL", "LIST")) as string[];
}

describe("ferrite user import", () => {
  it("adds users with their passwords and rules, and leaves the cluster's users unchanged", async () => {
    const before = await aclList();
    expect(await importUsers([OPEN_DEFAULT, SHOP], "--keep-existing")).toMatchObject({
      code: 0,
      printed: ['user "shop" created', `user "default" kept; the file's line was not applied`],
    });
    expect(await aclList()).toEqual([...before, expect.stringMatching(/^user shop on /)]);
    await admin.askOne("AUTH", "shop", "shop-password");
    expect(await admin.askOne("SET", "log:1", "x")).toBe("OK");
    await expect(admin.askOne("SET", "shop:1", "x")).rejects.toThrow(/permissions/);
  });

  it("replaces only the users that are named, and needs no line for the default user", async () => {
    const lines = ["user backup off +ping", "user zoë on"];
    const { printed } = await importUsers(lines, "--replace", "backup", "--json");
    expect(JSON.parse(printed[0])).toEqual([
      { name: "zoë", outcome: "created" },
      { name: "backup", outcome: "replaced" },
    ]);
    expect(await admin.askOne("ACL", "USERS")).toEqual(["admin", "backup", "default", "zoë"]);
    expect((await aclList())[1]).toMatch(/^user backup off [^#]*-@all \+ping$/);
  });

  it("gives its caller a new password", async () => {
    const line = `user admin on #${hash("sha256", "next")} ~* &* +@all`;
    expect(await importUsers([line], "--replace", "admin")).toMatchObject({ code: 0 });
    expect(await admin.askOne("AUTH", "admin", "next")).toBe("OK");
  });

  it.each([
    ["an existing user", [SHOP, OPEN_DEFAULT], [], /already has "default"/],
    ["invalid lines", [SHOP, "user a +nosuch", "user b >sesame"], [], /conf:2: .*\n.*conf:3: /],
    ["an unknown name to replace", [SHOP], ["--replace", "shpo"], /no user "shpo"/],
    ["a caller that it disables", [SHOP, `${ADMIN} off`], ["--replace", "admin"], /disables your/],
    ["a caller that it demotes", [`${ADMIN} -@admin`], ["--replace", "admin"], /denies your/],
    ["an empty file", [], [], /defines no user/],
  ])("changes nothing and fails for %s", async (_name, lines, flags, message) => {
    const before = await aclList();
    const { code, errors } = await importUsers(lines, ...flags);
    expect(code).toBe(1);
    expect(errors).toMatch(message);
    expect(errors).not.toContain("sesame");
    expect(await aclList()).toEqual(before);
  });
});

describe("ACL LOAD", () => {
  it("refuses every file that would lock out its caller, and loads one that does not", async () => {
    const before = await aclList();
    for (const [line, reason] of [
      [SHOP, "deletes your user"],
      [`${ADMIN} expire-at=1`, "deletes your user"],
      [`${ADMIN} off`, "disables your user"],
      [`${ADMIN} resetpass`, "leaves your user without a password"],
      [`${ADMIN} -@admin`, "denies your user both"],
    ]) {
      writeAclFile([OPEN_DEFAULT, line]);
      await expect(admin.askOne("ACL", "LOAD")).rejects.toThrow(
        `lock you out, because it ${reason}`,
      );
      expect(await aclList()).toEqual(before);
    }
    writeAclFile(["user default off", `${ADMIN} -acl|setuser`, SHOP]);
    expect(await admin.askOne("ACL", "LOAD")).toBe("OK");
    expect(await admin.askOne("ACL", "USERS")).toEqual(["admin", "default", "shop"]);
  });
});
