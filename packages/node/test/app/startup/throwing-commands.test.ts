/** A defect is planted in some commands: in the middle of their answers they read behind a buffer. */
import { beforeEach, expect, it, vi } from "vitest";
import { clientId } from "../../../src/engine/commands/connection/client-identity.ts";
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

it.each([
  ["alone", ["LPOP l 3"]],
  ["in a transaction", ["MULTI", "LPOP l 3", "INCR n", "EXEC"]],
  ["in a script", ["EVAL return(redis.pcall('LPOP','l',3)) 0"]],
])("a write that throws %s ends its connection, and the node goes on", async (_how, requests) => {
  const [client, other] = await clientsOfLoneNode(2);
  client.send(...requests, "ECHO later", "ECHO later");
  expect(await client.rest()).not.toContain("later");
  expect(await other.ask("EVAL", "return redis.call('RPUSH', 'l', 'x')", "0")).toBe(":1\r\n");
});

it.each([
  ["a read", ["LLEN l"], 0],
  ["a read behind a write", ["INCR n", "LLEN l"], 1],
  ["a read that is not answered", ["CLIENT REPLY SKIP", "LLEN l"], 0],
  ["a read in a transaction", ["MULTI", "INCR n", "LLEN l", "INCR n", "EXEC"], 2],
  ["a script that reads", ["EVAL_RO return(redis.call('LLEN','l')) 0"], 0],
  ["a command of the connection", ["CLIENT ID"], 0],
])("so it is for %s, and what was agreed is done", async (_what, requests, count) => {
  const [client, other] = await clientsOfLoneNode(2);
  await client.ask("SCRIPT", "LOAD", "return(redis.call('LLEN','l'))");
  client.send(...requests, "ECHO later", "ECHO later");
  expect(await client.rest()).not.toContain("later");
  expect(await other.ask("EVAL", "return redis.call('INCR', 'n')", "0")).toBe(`:${count + 1}\r\n`);
});

it("so it is for a client that has waited, and not for the one who woke it", async () => {
  const [taker, giver] = await clientsOfLoneNode(2);
  taker.send("BLPOP l 0", "ECHO later", "ECHO later");
  await expect.poll(() => giver.ask("INFO", "clients")).toContain("blocked_clients:1");
  expect(await giver.ask("RPUSH", "l", "x")).toBe(":1\r\n");
  expect(await taker.rest()).toBe("");
  expect(await giver.ask("RPOP", "l")).toBe("$1\r\nx\r\n");
});
