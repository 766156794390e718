/**
 * Tests the last socket writes of a stopping server. The last byte of the last reply must wait in the kernel, so that the client
 * receives it together with the FIN.
 */
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const ENDS = { address: "127.0.0.1:1", localAddress: "127.0.0.1:2", origin: "loopback" } as const;
const LONG_MS = 60_000;

/**
 * A fake socket that records its writes. Like a TLS socket, it completes writes asynchronously, and it initially assumes that
 * Nagle's algorithm is on.
 */
class RecordingSocket extends Duplex {
  readonly calls: string[] = [];
  #noDelay = false;
  #isSlow = true;
  #done: () => void = () => undefined;

  setNoDelay(noDelay: boolean): void {
    if (this.#noDelay && !noDelay) this.calls.push("delay");
    this.#noDelay = noDelay;
  }

  /** Completes the pending write, and lets later writes complete without being held. */
  catchUp(): void {
    this.#isSlow = false;
    this.#done();
  }

  override _read(): void {}

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    this.calls.push(chunks.map(({ chunk }) => chunk.toString()).join(""));
    if (this.#isSlow) this.#done = done;
    else setImmediate(done);
  }

  override _final(done: () => void): void {
    this.calls.push("end");
    this.push(null);
    done();
  }
}

/** Returns a stopping server that waits for one more request. Its client has sent `first`, whose reply is still being written. */
async function atLastCall(first: string) {
  const { server } = await startTestServer();
  const socket = new RecordingSocket();
  server.acceptor.attach(socket, ENDS);
  socket.push(first);
  await until(() => socket.calls.length === 1);
  socket.calls.length = 0;
  const lastCall = Promise.withResolvers<void>();
  const stopped = server.stop({
    lastAnswersMs: LONG_MS,
    partingMs: LONG_MS,
    get lastCallMs() {
      lastCall.resolve();
      return LONG_MS;
    },
  });
  await lastCall.promise;
  return { socket, stopped };
}

it.each(["before the request", "before its reply is due", "later"])(
  "the last byte of the last reply is held back for the FIN if the previous write completes %s",
  async (when) => {
    const { socket, stopped } = await atLastCall("PING\r\n");
    if (when === "before the request") socket.catchUp();
    socket.emit("data", Buffer.from("PING\r\n"));
    if (when === "later") await nextTurn();
    if (when !== "before the request") socket.catchUp();
    await stopped;
    expect(socket.calls).toEqual(["+PONG\r", "delay", "\n", "end"]);
  },
);

it("no byte of the last reply is held back for a client with CLIENT TRACKING", async () => {
  const { socket, stopped } = await atLastCall("HELLO 3\r\nCLIENT TRACKING ON\r\n");
  socket.catchUp();
  socket.push("PING\r\n");
  await stopped;
  // On a busy machine, the connection's turn can end between its first two requests.
  expect(socket.calls.join(" ")).toMatch(/^(?:\+OK\r\n ?)?\+PONG\r\n end$/);
});
