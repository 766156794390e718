import { EventEmitter, once } from "node:events";
import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { expect, it } from "vitest";
import { readBody } from "../../../../src/server/http/api/read-body.ts";

function request(headers: Readonly<Record<string, string>> = {}): IncomingMessage {
  return Object.assign(new EventEmitter(), { headers, destroyed: false }) as IncomingMessage;
}

it("readBody keeps references to only a few chunks of a body, however small the chunks are", async () => {
  const sent = Buffer.from(Array.from({ length: 10_001 }, (_, at) => 1 + (at % 251)));
  const incoming = request();
  const body = readBody(incoming, sent.length);
  const memory = Buffer.from(sent);
  for (let at = 0; at < memory.length; at++) incoming.emit("data", memory.subarray(at, at + 1));
  // Overwrites all but the last 256 chunks, so that the body is corrupted if the reader still references the earlier chunks.
  memory.fill(0, 0, memory.length - 256);
  incoming.emit("end");
  expect((await body)?.equals(sent)).toBe(true);
});

it("readBody refuses a body that is one byte over the limit, either as it arrives or in advance from its content-length", async () => {
  const refusal = { statusCode: 413, message: "the body has more than 10 bytes" };
  const incoming = request();
  const body = readBody(incoming, 10);
  incoming.emit("data", Buffer.alloc(10));
  incoming.emit("data", Buffer.alloc(1));
  await expect(body).rejects.toMatchObject(refusal);
  await expect(readBody(request({ "content-length": "11" }), 10)).rejects.toMatchObject(refusal);
});

it("readBody returns null if the client disconnects before the body is complete", async () => {
  const incoming = request();
  const body = readBody(incoming, 10);
  incoming.emit("data", Buffer.alloc(5));
  incoming.emit("close");
  expect(await body).toBeNull();
});

it("readBody reads a body that has already arrived completely, and applies the size limit to it too", async () => {
  const [fitting, tooLong] = ["two", "three"].map((last) => {
    const incoming = new IncomingMessage(new Socket());
    for (const part of ["one ", last, null]) incoming.push(part);
    incoming.complete = true;
    return incoming;
  });
  const [body] = await Promise.all([readBody(fitting, 7), once(fitting, "end")]);
  expect(body?.toString()).toBe("one two");
  await expect(readBody(tooLong, 7)).rejects.toMatchObject({ statusCode: 413 });
});
