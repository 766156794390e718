/**
 * With audit-on-failure block, no dangerous command runs while the audit log cannot be written, not even from a script or transaction
 * (S52).
 */
import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";

const BLOCKED = "AUDITFAIL the disk is full";
const FLUSHES = "return redis.call('FLUSH' .. 'ALL')";
const READS = "return redis.call('GET', 'k')";
const LIBRARY = `#!lua name=lib\nredis.register_function('flush', function() ${FLUSHES} end)`;
const KEPT = "$1\r\nv\r\n";

/** Starts a server that has one key, and returns a client that is logged in as a user with these rules. */
async function startWith(...rules: string[]) {
  const test = await startTestServer();
  const client = await test.connect();
  await client.ask("SET", "k", "v");
  await client.ask("ACL", "SETUSER", "app", "on", "nopass", "~*", "+@all", ...rules);
  expect(await client.ask("AUTH", "app", "any")).toBe("+OK\r\n");
  return { client, audit: test.access.audit };
}

describe("while the audit log cannot be written", () => {
  it.each([
    ["EVAL", FLUSHES],
    ["EVALSHA", hash("sha1", FLUSHES)],
    ["FCALL", "flush"],
    ["EVAL_RO", "return redis.call('KEYS', '*')"],
  ])("%s is refused to a user who may run dangerous commands", async (command, script) => {
    const { client, audit } = await startWith();
    await client.ask("SCRIPT", "LOAD", FLUSHES);
    await client.ask("FUNCTION", "LOAD", LIBRARY);
    audit.refusalText = BLOCKED;
    expect(await client.ask(command, script, "0")).toMatch(/^-AUDITFAIL .* who may run [A-Z ]+\r/);
    expect(await client.ask("GET", "k")).toBe(KEPT);
    audit.refusalText = null;
    expect(await client.ask(command, script, "0")).not.toMatch(/^-/);
  });

  it.each([["+sort"], ["(~k +sort)"]])(
    "the error for a refused script names the dangerous command that the rule %s allows",
    async (rule) => {
      const { client, audit } = await startWith("-@dangerous", rule);
      audit.refusalText = BLOCKED;
      expect(await client.ask("EVAL", READS, "0")).toBe(
        `-${BLOCKED}, and so are scripts of a user who may run SORT\r\n`,
      );
    },
  );

  it("scripts still run if their user may run no dangerous command that scripts can call", async () => {
    const { client, audit } = await startWith("-@dangerous", "+client|list", "+info");
    audit.refusalText = BLOCKED;
    expect(await client.ask("EVAL", READS, "0")).toBe(KEPT);
  });

  it.each([[["FLUSHALL"]], [["KEYS", "*"]], [["EVAL", FLUSHES, "0"]]])(
    "a transaction that had already queued %j is aborted, and the next transaction runs",
    async (words) => {
      const { client, audit } = await startWith();
      await client.ask("MULTI");
      expect(await client.ask(...words)).toBe("+QUEUED\r\n");
      audit.refusalText = BLOCKED;
      expect(await client.ask("EXEC")).toMatch(/^-EXECABORT .* AUDITFAIL /);
      await client.ask("MULTI");
      await client.ask("GET", "k");
      expect(await client.ask("EXEC")).toBe(`*1\r\n${KEPT}`);
    },
  );
});
