/** `ferrite user recover` against real nodes whose users are locked out. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, until } from "../e2e/harness/cluster.ts";
import { runProgram, type ProgramResult } from "../e2e/harness/program.ts";
import type { RespValue } from "../e2e/harness/resp-client.ts";
import { encrypted, filesWith, newKeyText, prepareCluster } from "./at-rest/at-rest-cluster.ts";
import { auditRecords } from "./tls/support/node-facts.ts";
import { TlsCluster } from "./tls/tls-cluster.ts";

const WARNING = "run `ferrite user recover NAME --config FILE`";
const NOAUTH = { text: expect.stringMatching(/^NOAUTH/) };

function recover(...words: readonly string[]): Promise<ProgramResult> {
  return runProgram(process.execPath, [FERRITE, "user", "recover", ...words]);
}

function passwordOf({ exitCode, output, errorOutput }: ProgramResult): string {
  expect(exitCode, errorOutput).toBe(0);
  expect(output).toMatch(/^[0-9a-f]{64}\n$/);
  return output.trim();
}

function failure(reason: RegExp): unknown {
  return { exitCode: 1, output: "", errorOutput: expect.stringMatching(reason) };
}

function configFile(cluster: TestCluster, node: number, more: Record<string, string>): string {
  const path = join(cluster.directory, `${node}.conf`);
  const settings = cluster.flags(node, more).filter((word) => word !== "--set");
  writeFileSync(path, settings.map((setting) => setting.replace("=", " ")).join("\n"));
  return path;
}

async function callAs(
  cluster: TestCluster,
  node: number,
  login: readonly string[],
  words: readonly string[],
): Promise<RespValue> {
  const client = await cluster.client(node);
  try {
    await client.call("AUTH", ...login);
    return await client.call(...words);
  } finally {
    client.close();
  }
}

describe("ferrite user recover", () => {
  it.each(["plain", "encrypted"])(
    "restores access to three %s nodes, whether it is run against a follower or the leader",
    async (disk) => {
      const fixture = await prepareCluster(3);
      const { cluster } = fixture;
      onTestFinished(() => cluster.close());
      const settings = disk === "plain" ? {} : encrypted(fixture.keyFile);
      await fixture.start(settings);
      const leader = await cluster.leader();
      const follower = (leader + 1) % 3;
      expect(await cluster.call(leader, "SET", "key", "kept")).toBe("OK");
      expect(await cluster.call(leader, "ACL", "SETUSER", "default", "off")).toBe("OK");
      for (const { index } of cluster.nodes) {
        await cluster.says(index, WARNING);
        expect(await cluster.call(index, "GET", "key")).toMatchObject(NOAUTH);
      }

      const passwords: string[] = [];
      for (const node of [follower, leader]) {
        const result = await recover("admin", "--config", configFile(cluster, node, settings));
        const password = passwordOf(result);
        passwords.push(password);
        expect(result.errorOutput).toContain(node === follower ? "created" : "reset");
        for (const { index, name } of cluster.nodes) {
          await until(`${name} accepts the password`, async () => {
            return (await callAs(cluster, index, ["admin", password], ["GET", "key"])) === "kept";
          });
        }
        const records = (): unknown[] =>
          auditRecords(cluster, node).filter(({ action }) => action === "acl.recover");
        await until("the audit record is written", () => records().length > 0);
        expect(records()).toMatchObject([
          {
            outcome: "success",
            severity: "alert",
            user: "admin",
            after: expect.stringContaining("~* &* +@all"),
          },
        ]);
        expect(readdirSync(cluster.nodes[node].dataDir).join()).not.toContain("user-recovery");
      }
      const enable = ["ACL", "SETUSER", "default", "on"];
      expect(await callAs(cluster, leader, ["admin", passwords[0]], enable)).toMatchObject(NOAUTH);
      expect(await callAs(cluster, leader, ["admin", passwords[1]], enable)).toBe("OK");
      await cluster.endAll();
      expect(passwords.flatMap((password) => filesWith(cluster.directory, password))).toEqual([]);
    },
  );

  it("replaces a lost password on an encrypted single node, but only if it is given the node's key-encryption key", async () => {
    const fixture = await prepareCluster(1, { settings: { requirepass: "lost" } });
    const { cluster } = fixture;
    onTestFinished(() => cluster.close());
    await fixture.start();
    const otherKey = join(cluster.directory, "other-key");
    writeFileSync(otherKey, newKeyText(), { mode: 0o600 });
    expect(await recover("default", ...cluster.flags(0))).toEqual(
      failure(/needs the node's key-encryption key/),
    );
    expect(await recover("default", ...cluster.flags(0, encrypted(otherKey)))).toEqual(
      failure(/at-rest.json cannot be opened/),
    );
    const flags = cluster.flags(0, encrypted(fixture.keyFile));
    expect(await recover("a b", ...flags)).toEqual(failure(/nothing was changed.*spaces/));
    expect(await recover("", ...flags)).toEqual(failure(/the user name is empty/));
    expect(await callAs(cluster, 0, ["lost"], ["DBSIZE"])).toBe(0);

    const password = passwordOf(await recover("default", ...flags));
    await cluster.endAll();
    await fixture.start();
    expect(await callAs(cluster, 0, ["lost"], ["DBSIZE"])).toMatchObject(NOAUTH);
    expect(await callAs(cluster, 0, [password], ["DBSIZE"])).toBe(0);
    expect(cluster.log(0)).not.toContain(WARNING);
  });

  it("works on a node that accepts only clients with certificates", async () => {
    const cluster = await TlsCluster.start({
      nodes: 1,
      settings: { port: "0", "tls-auth-clients": "yes", "tls-auth-clients-user": "CN" },
    });
    onTestFinished(() => cluster.close());
    const { options } = cluster.pki.client("jürgen");
    expect(await cluster.attempt(0, options)).toContain("NOAUTH");
    passwordOf(
      await recover("jürgen", "--config", configFile(cluster.base, 0, cluster.settings(0))),
    );
    const client = await cluster.connect(0, options);
    onTestFinished(() => client.close());
    expect(await client.call("ACL", "SETUSER", "default", "off")).toBe("OK");
    // Removing the password must not trigger the lockout warning, because the user can still log in with a certificate.
    expect(await client.call("ACL", "SETUSER", "jürgen", "resetpass")).toBe("OK");
    await cluster.base.end(0, "SIGTERM");
    expect(cluster.base.log(0)).not.toContain(WARNING);
  });

  it("is suggested in a warning when the last administrator is deleted, and again at the next start", async () => {
    const cluster = await TestCluster.start({ nodes: 1 });
    onTestFinished(() => cluster.close());
    for (const rules of [
      "last on >pw +acl",
      "no-login on +@all",
      "disabled off >pw +@all",
      "default -acl|setuser",
    ]) {
      expect(await cluster.call(0, "ACL", "SETUSER", ...rules.split(" "))).toBe("OK");
    }
    expect(await cluster.call(0, "ACL", "DELUSER", "last")).toBe(1);
    expect(await cluster.call(0, "ACL", "DELUSER", "disabled")).toBe(1);
    const warningsAtExit = async (): Promise<number> => {
      await cluster.end(0, "SIGTERM");
      return cluster.log(0).split(WARNING).length - 1;
    };
    expect(await warningsAtExit()).toBe(1);
    cluster.spawn(0);
    await cluster.ready(0);
    expect(await warningsAtExit()).toBe(2);
  });
});
