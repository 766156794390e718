/** Tests clients that send their requests and then half-close the socket, as `nc -N` does. */
import { expect, it } from "vitest";
import { clientsOfLoneNode } from "./lone-node.ts";

const SLOW_COMMANDS = [
  "ACL SETUSER one on >first +@all ~*",
  "ACL SETUSER two on >second +@all ~*",
  "AUTH one first",
  "HELLO 2 AUTH two second",
  "ACL DELUSER one",
  "CONFIG SET maxmemory-policy allkeys-lru",
  "SAVE",
  "FERRITE.DOCTOR",
];

const BLOCKING = [
  "BLPOP list 0",
  "BLMOVE list taken LEFT LEFT 0",
  "XREAD BLOCK 0 STREAMS stream $",
  "WAIT 1 0",
  "FERRITE.AUDIT FOLLOW 1000000 300000",
];

it("a half-closed client gets the reply to a slow command, and its next command still runs", async () => {
  const clients = await clientsOfLoneNode(SLOW_COMMANDS.length);
  for (const [at, client] of clients.entries()) {
    client.send(SLOW_COMMANDS[at], "INCR n");
    client.socket.end();
    expect(await client.rest(), SLOW_COMMANDS[at]).toMatch(
      new RegExp(`^[^-].*\r\n:${at + 1}\r\n$`, "s"),
    );
  }
});

it("a half-closed client whose command blocks is disconnected, and its later commands do not run", async () => {
  const [other, ...clients] = await clientsOfLoneNode(1 + BLOCKING.length);
  await other.ask("SET", "n", "0");
  for (const [at, client] of clients.entries()) {
    client.send("PING", BLOCKING[at], "INCR n");
    client.socket.end();
    expect(await client.rest(), BLOCKING[at]).toBe("+PONG\r\n");
  }
  expect(await other.ask("INCR", "n")).toBe(":1\r\n");
});

it("a half-closed client gets the reply to a blocking write command that succeeds at once and cannot be undone", async () => {
  const answers = {
    "BLMOVE list taken LEFT LEFT 0": "first",
    "BRPOPLPUSH list taken 0": "last",
    "XREADGROUP GROUP group reader BLOCK 0 NOACK STREAMS stream >": "entry",
    "FETCH_OR_COMPUTE value 1000 hint": "hint",
  };
  const [other, ...clients] = await clientsOfLoneNode(1 + Object.keys(answers).length);
  await other.ask("RPUSH", "list", "first", "last");
  await other.ask("XADD", "stream", "*", "field", "entry");
  await other.ask("XGROUP", "CREATE", "stream", "group", "0");
  for (const [at, [request, word]] of Object.entries(answers).entries()) {
    clients[at].send("INCR n", request, "PING");
    clients[at].socket.end();
    expect(await clients[at].rest(), request).toMatch(new RegExp(`\r\n${word}\r\n\\+PONG\r\n$`));
  }
});

it("an element that BLPOP popped for a half-closed client is pushed back, because the client may have disconnected", async () => {
  const [other, client] = await clientsOfLoneNode(2);
  await other.ask("RPUSH", "list", "a");
  // ACL SETUSER must hash a password and commit, which delays BLPOP until the node has seen the half-close.
  client.send("ACL SETUSER one >first", "BLPOP list 0");
  client.socket.end();
  expect(await client.rest()).toBe("+OK\r\n");
  expect(await other.ask("BRPOPLPUSH", "list", "taken", "0")).toBe("$1\r\na\r\n");
});
