/** Some commands get an injected bug: they read past the end of a buffer halfway through their reply. */
import { beforeEach, expect, it, vi } from "vitest";
import { clientId } from "../../../src/server/commands/connection/client-identity.ts";
import { blpop, lpop } from "../../../src/engine/commands/list/pop-commands.ts";
import { llen } from "../../../src/engine/commands/list/read-commands.ts";
import type { Reply } from "../../../src/engine/resp/reply.ts";
import { clientsOfLoneNode } from "./lone-node.ts";

function defect({ reply }: { readonly reply: Reply }): void {
  reply.array(3);
  reply.integer(Buffer.alloc(1).readUInt8(1));
}

beforeEach(() => {
  vi.spyOn(lpop, "run").mockImplementation(defect);
  vi.spyOn(llen, "run").mockImplementation(defect);
  vi.spyOn(clientId, "run").mockImplementation(defect);
  vi.spyOn(blpop.waits!, "serve").mockImplementation(defect);
});

it("a write command that throws closes its client's connection, and the node keeps running", async () => {
  const [client, other] = await clientsOfLoneNode(2);
  client.send("LPOP l 3", "ECHO later", "ECHO later");
  expect(await client.rest()).not.toContain("later");
  expect(await other.ask("EVAL", "return redis.call('RPUSH', 'l', 'x')", "0")).toBe(":1\r\n");
});

it("a transaction or script in which a write command throws is rolled back, and the connection stays open", async () => {
  const [client] = await clientsOfLoneNode(1);
  const undone = /^-[^\r]*internal error[^\r]*all changes of the request were undone\)\r\n$/;
  await client.ask("MULTI");
  await client.ask("INCR", "n");
  await client.ask("LPOP", "l", "3");
  expect(await client.ask("EXEC")).toMatch(undone);
  const script = "redis.call('INCR', 'n') return redis.pcall('LPOP', 'l', 3)";
  expect(await client.ask("EVAL", script, "0")).toMatch(undone);
  expect(await client.ask("INCR", "n")).toBe(":1\r\n");
});

it.each([
  ["a read", ["LLEN l"], 0],
  ["a read after a write", ["INCR n", "LLEN l"], 1],
  ["a read whose reply is skipped", ["CLIENT REPLY SKIP", "LLEN l"], 0],
  ["a read in a transaction", ["MULTI", "INCR n", "LLEN l", "INCR n", "EXEC"], 2],
  ["a script that reads", ["EVAL_RO return(redis.call('LLEN','l')) 0"], 0],
  ["a connection command", ["CLIENT ID"], 0],
])(
  "%s that throws closes its client's connection, and committed writes are kept",
  async (_what, requests, count) => {
    const [client, other] = await clientsOfLoneNode(2);
    await client.ask("SCRIPT", "LOAD", "return(redis.call('LLEN','l'))");
    client.send(...requests, "ECHO later", "ECHO later");
    expect(await client.rest()).not.toContain("later");
    expect(await other.ask("EVAL", "return redis.call('INCR', 'n')", "0")).toBe(
      `:${count + 1}\r\n`,
    );
  },
);

it("a blocked command that throws when it is served closes only the blocked client's connection, and the pushed element stays in the list", async () => {
  const [taker, giver] = await clientsOfLoneNode(2);
  taker.send("BLPOP l 0", "ECHO later", "ECHO later");
  await expect.poll(() => giver.ask("INFO", "clients")).toContain("blocked_clients:1");
  expect(await giver.ask("RPUSH", "l", "x")).toBe(":1\r\n");
  expect(await taker.rest()).toBe("");
  expect(await giver.ask("RPOP", "l")).toBe("$1\r\nx\r\n");
});
