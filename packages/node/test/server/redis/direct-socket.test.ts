import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { directSocket, type ByteStream } from "../../../src/server/redis/sockets/byte-stream.ts";
import { until } from "./support/until.ts";

/** This size is more than the kernel buffers for a client that does not read. */
const LARGE_BYTES = 16 * 1024 * 1024;

const folder = mkdtempSync(join(tmpdir(), "ferrite-direct-"));
let server: Server;
let accepted: Socket;
let client: Socket;
let stream: ByteStream;
let received: Buffer[];
const done: (string | null)[] = [];
const noteDone = (error?: Error | null): void => void done.push(error?.message ?? null);

afterEach(async () => {
  client.destroy();
  accepted.destroy();
  await new Promise((resolve) => server.close(resolve));
});

async function connectTo(path?: string): Promise<void> {
  done.length = 0;
  received = [];
  server = createServer({ allowHalfOpen: true });
  if (path === undefined) server.listen(0, "127.0.0.1");
  else server.listen(path);
  await once(server, "listening");
  const incoming = once(server, "connection");
  client =
    path === undefined
      ? connect((server.address() as AddressInfo).port, "127.0.0.1")
      : connect(path);
  [accepted] = (await incoming) as [Socket];
  client.on("data", (bytes: Buffer) => received.push(bytes));
  client.on("error", () => undefined);
  accepted.on("error", () => undefined);
  stream = directSocket(accepted);
}

/** Returns bytes that encode their own offset, so that a test notices reordered or missing data. */
function pattern(length: number, seed: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let at = 0; at + 4 <= length; at += 4) bytes.writeUInt32LE((at + seed) >>> 0, at);
  return bytes;
}

/** Throws the error that Node.js throws under its permission model. */
function refuse(): never {
  throw new Error("access denied");
}

function text(): string {
  return Buffer.concat(received).toString();
}

describe("a socket that is written to directly through its native handle", () => {
  beforeEach(() => connectTo());

  it("gets a wrapper stream, which proves that this Node.js version supports direct writes", () => {
    expect(stream).not.toBe(accepted);
  });

  it("forwards setNoDelay to the socket", () => {
    const setNoDelay = vi.spyOn(accepted, "setNoDelay");
    stream.setNoDelay?.(false);
    expect(setNoDelay.mock.calls).toEqual([[false]]);
  });

  it("completes a small write synchronously, bypassing the socket's stream", async () => {
    let streamWrites = 0;
    const write = accepted._write.bind(accepted);
    accepted._write = (...args: Parameters<typeof write>) => {
      streamWrites++;
      write(...args);
    };
    for (const reply of ["+OK\r\n", ":1\r\n", "$-1\r\n"]) {
      const bytes = Buffer.from(reply);
      stream.write(bytes, noteDone);
      expect(stream.writableLength).toBe(0);
      // The caller may reuse its buffer as soon as the write has completed.
      bytes.fill("x");
    }
    expect(done).toEqual([null, null, null]);
    await until(() => text() === "+OK\r\n:1\r\n$-1\r\n");
    expect(streamWrites).toBe(0);
    expect(accepted.bytesWritten).toBe(14);
  });

  it("counts a slow client's pending bytes, keeps later writes in order, and reports completion", async () => {
    client.pause();
    const large = pattern(LARGE_BYTES, 1);
    stream.write(large, noteDone);
    expect(stream.writableLength).toBe(LARGE_BYTES);
    stream.write(Buffer.from("behind it"), noteDone);
    expect(stream.writableLength).toBeGreaterThan(LARGE_BYTES);
    expect(done).toEqual([]);
    client.resume();
    await until(() => done.length === 2);
    expect(stream.writableLength).toBe(0);
    stream.write(Buffer.from(", and again"), noteDone);
    expect(done).toEqual([null, null, null]);
    const end = "behind it, and again";
    await until(() => Buffer.concat(received).length === LARGE_BYTES + end.length);
    const all = Buffer.concat(received);
    expect(all.subarray(0, LARGE_BYTES).equals(large)).toBe(true);
    expect(all.toString("latin1", LARGE_BYTES)).toBe(end);
  });

  it("delivers all bytes in order and completes each write exactly once over hundreds of large writes", async () => {
    const size = 3 * 1024 * 1024;
    const arrived = { bytes: 0, checksum: 0 };
    const written = { bytes: 0, checksum: 0 };
    const add = (total: typeof written, bytes: Buffer): void => {
      total.bytes += bytes.length;
      total.checksum = crc32(bytes, total.checksum);
    };
    const write = (bytes: Buffer): void => {
      add(written, bytes);
      stream.write(bytes, noteDone);
    };
    client.removeAllListeners("data");
    client.on("data", (bytes: Buffer) => add(arrived, bytes));
    const piece = pattern(size, 4);
    for (let round = 0; round < 200; round++) {
      write(piece.subarray(0, size - round));
      if (round % 3 === 0) write(Buffer.from("+OK\r\n"));
      if (round % 8 === 7) await until(() => stream.writableLength === 0);
    }
    await until(() => arrived.bytes === written.bytes);
    expect(arrived).toEqual(written);
    expect(done.every((message) => message === null)).toBe(true);
    expect(done).toHaveLength(200 + 67);
  });

  it("sends its FIN only after the pending bytes", async () => {
    client.pause();
    const ended = once(client, "end");
    stream.write(pattern(LARGE_BYTES, 2), noteDone);
    stream.end();
    expect(done).toEqual([]);
    client.resume();
    await ended;
    expect(Buffer.concat(received).equals(pattern(LARGE_BYTES, 2))).toBe(true);
    expect(done).toEqual([null]);
  });

  it("fails the write that destroy() cancels, and fails later writes too", async () => {
    client.pause();
    stream.write(pattern(LARGE_BYTES, 3), noteDone);
    stream.destroy();
    await until(() => done.length === 1);
    expect(done[0]).toMatch(/ECANCELED/);
    stream.write(Buffer.from("late"), noteDone);
    await until(() => done.length === 2);
    expect(done[1]).toMatch(/destroyed/);
  });

  it("closes and fails its writes after the client has reset the connection", async () => {
    let closed = false;
    stream.on("close", () => {
      closed = true;
    });
    client.resetAndDestroy();
    await until(() => {
      if (!closed) stream.write(Buffer.from("+OK\r\n"), noteDone);
      return closed;
    });
    stream.write(Buffer.from("late"), noteDone);
    await until(() => done.some((message) => message !== null));
  });
});

describe("other sockets", () => {
  it("are also written to through their native handle if they are Unix sockets", async () => {
    await connectTo(join(folder, "s"));
    expect(stream).not.toBe(accepted);
    stream.write(Buffer.from("+OK\r\n"), noteDone);
    expect(done).toEqual([null]);
    await until(() => text() === "+OK\r\n");
    rmSync(folder, { recursive: true });
  });

  it("use the normal stream if the handle has an unexpected shape", async () => {
    await connectTo();
    const handle = (accepted as unknown as { readonly _handle: object })._handle;
    Object.defineProperty(handle, "writeBuffer", { value: undefined });
    expect(directSocket(accepted)).toBe(accepted);
    const without = { _handle: null } as unknown as Socket;
    expect(directSocket(without)).toBe(without);
  });

  it("use the normal stream if Node.js does not expose its internals", async () => {
    await connectTo();
    const internals = process as unknown as { binding: (name: string) => unknown };
    const { binding } = internals;
    for (const [at, taken] of [() => ({}), refuse, undefined].entries()) {
      const moduleUrl = new URL(
        `../../../src/server/redis/sockets/byte-stream.ts?${at}`,
        import.meta.url,
      );
      const fresh = (await import(moduleUrl.href)) as { directSocket: typeof directSocket };
      internals.binding = taken as typeof binding;
      expect(fresh.directSocket(accepted)).toBe(accepted);
      internals.binding = binding;
      // The normal stream is still used after the internals are restored, because they are looked up only once.
      expect(fresh.directSocket(accepted)).toBe(accepted);
    }
  });
});
