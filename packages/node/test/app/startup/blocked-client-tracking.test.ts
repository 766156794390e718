/** Tests the invalidation messages of client-side caching for blocked clients. */
import { expect, it } from "vitest";
import { clientsOfLoneNode } from "./lone-node.ts";

it("a blocked client gets the invalidation message for a tracked key before the reply to its blocking command", async () => {
  const [writer, reader, taker] = await clientsOfLoneNode(3);
  for (const client of [reader, taker]) {
    await client.ask("HELLO", "3");
    await client.ask("CLIENT", "TRACKING", "ON");
  }
  reader.send("XREAD BLOCK 0 STREAMS s $");
  taker.send("LLEN l", "BLPOP l 0");
  expect(await taker.reply()).toBe(":0\r\n");
  while (!(await writer.ask("INFO", "clients")).includes("blocked_clients:2")) continue;
  await writer.ask("XADD", "s", "1-1", "field", "value");
  expect(await reader.reply()).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\ns\r\n");
  expect(await reader.reply()).toContain("value");
  await writer.ask("RPUSH", "l", "x");
  expect(await taker.reply()).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nl\r\n");
  expect(await taker.reply()).toBe("*2\r\n$1\r\nl\r\n$1\r\nx\r\n");
  // NOLOOP does not suppress the invalidation, because another client made the change.
  await taker.ask("CLIENT", "TRACKING", "OFF");
  await taker.ask("CLIENT", "TRACKING", "ON", "NOLOOP");
  taker.send("LLEN l", "BLPOP l 0");
  expect(await taker.reply()).toBe(":0\r\n");
  while (!(await writer.ask("INFO", "clients")).includes("blocked_clients:1")) continue;
  await writer.ask("RPUSH", "l", "y", "z");
  expect(await taker.reply()).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nl\r\n");
  expect(await taker.reply()).toBe("*2\r\n$1\r\nl\r\n$1\r\ny\r\n");
});
