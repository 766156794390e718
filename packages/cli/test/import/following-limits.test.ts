import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, Socket, type AddressInfo } from "node:net";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { CliError } from "../../src/errors.ts";
import {
  ProgressSignal,
  SourceLinks,
  type SourceLinksOptions,
} from "../../src/import/live/source-links.ts";
import { OUTAGE_TIMEOUT_MS } from "../../src/import/sessions.ts";
import { ByteQueue, QUEUE_MEMORY_BYTES_MAX } from "../../src/import/live/change-feed.ts";
import { ReplicaLink, SNAPSHOT_SILENCE_MS } from "../../src/import/live/replica-link.ts";

afterEach(() => void vi.restoreAllMocks());

it("the queue that buffers the source's replication stream returns all bytes in order, even if it holds more than its memory limit", () => {
  const queue = new ByteQueue();
  onTestFinished(() => queue.dropFile());
  const pieces = Array.from({ length: 25 }, () => randomBytes(QUEUE_MEMORY_BYTES_MAX / 8));
  const read: Buffer[] = [];
  for (const [at, piece] of pieces.entries()) {
    queue.write(piece);
    if (at % 12 === 0) read.push(queue.read());
  }
  while (read.at(-1)!.length > 0) read.push(queue.read());
  expect(Buffer.concat(read).equals(Buffer.concat(pieces))).toBe(true);
  expect(read.length).toBeGreaterThan(pieces.length + 1);
});

it("the import fails once the source has been unreachable for more than OUTAGE_TIMEOUT_MS", async () => {
  const timesMs = [0, OUTAGE_TIMEOUT_MS, OUTAGE_TIMEOUT_MS + 1];
  const refresh = (): Promise<void> => {
    vi.spyOn(performance, "now").mockReturnValue(timesMs.shift()!);
    return Promise.reject(new CliError("unreachable", "no node responds"));
  };
  const notices: string[] = [];
  const links = new SourceLinks({
    source: { topology: { primaries: [], refresh } },
    progress: new ProgressSignal(),
    notify: (text: string) => notices.push(text),
  } as unknown as SourceLinksOptions);
  await links.start();
  await expect(links.failure).rejects.toThrow("no node responds");
  expect([timesMs, notices]).toEqual([[], ["no node responds; trying again"]]);
});

it("the replication link fails if the source server sends nothing for SNAPSHOT_SILENCE_MS while the link waits for the snapshot", async () => {
  const server = createServer((socket) =>
    socket.once("data", () => socket.write("+OK\r\n".repeat(3))),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const timeouts = vi.spyOn(Socket.prototype, "setTimeout");
  const { port } = server.address() as AddressInfo;
  const opening = ReplicaLink.open(
    new NodeSession({ host: "127.0.0.1", port }, { tls: null, timeoutMs: 30_000 }),
  );
  const at = await vi.waitUntil(
    () => timeouts.mock.calls.findIndex(([ms]) => ms === SNAPSHOT_SILENCE_MS) + 1,
    30_000,
  );
  (timeouts.mock.contexts[at - 1] as Socket).emit("timeout");
  await expect(opening).rejects.toThrow(`no data within ${SNAPSHOT_SILENCE_MS} ms`);
});

it("a link that got the reply of SYNC fails if the message that marks its position does not arrive within SNAPSHOT_SILENCE_MS", async () => {
  const server = createServer((socket) =>
    socket.once("data", () => {
      socket.write("+OK\r\n".repeat(3));
      socket.once("data", () => socket.write("$0\r\n"));
    }),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const session = new NodeSession({ host: "127.0.0.1", port }, { tls: null, timeoutMs: 30_000 });
  const link = await ReplicaLink.open(session);
  onTestFinished(() => link.close());
  const start = globalThis.setTimeout;
  vi.spyOn(globalThis, "setTimeout").mockImplementation(((run: () => void, ms: number) =>
    start(run, ms === SNAPSHOT_SILENCE_MS ? 1 : ms)) as typeof setTimeout);
  vi.spyOn(session, "ask").mockResolvedValue([0, "role:master\r\n"]);
  await expect(link.findPosition(session)).rejects.toThrow("was not replicated within");
});
