/** Syslog has no acknowledgements. These tests check what counts as delivered when a server refuses the node or disconnects. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../../../../test/e2e/harness/free-ports.ts";
import { Chain, type SealedRecord } from "../../../src/security/audit/chain.ts";
import { KeyNames } from "../../../src/security/audit/key-names.ts";
import { RETRY_DELAY_MS_MAX, SYSLOG_SETTLES_MS } from "../../../src/security/audit/limits.ts";
import { NO_HASH } from "../../../src/security/audit/record.ts";
import { SinkQueue } from "../../../src/security/audit/sinks/sink-queue.ts";
import { SyslogSink } from "../../../src/security/audit/sinks/syslog-sink.ts";
import { makeAuthority, makeNode, type Made } from "../../platform/tls/certificate-maker.ts";
import {
  CLUSTER_ID,
  ManualAuditClock,
  NODE_ID,
  note,
  temporaryDirectory,
  until,
} from "./audit-trail-world.ts";

const COUNT = 10;
const TIMEOUT_MS = 60_000;

function sealed(): SealedRecord[] {
  const chain = new Chain({
    identity: { nodeId: NODE_ID, nodeName: "node-a", clusterId: CLUSTER_ID },
    key: null,
    clock: new ManualAuditClock(),
    keyNames: new KeyNames("hash", null, () => CLUSTER_ID),
    start: { sequence: 0, hash: NO_HASH, chain: "00112233aabbccdd" },
  });
  return Array.from({ length: COUNT }, (_, at) => chain.seal(note(String(at))));
}

/** The sequence numbers of the records that a server has read, in order. */
function sequencesIn(text: string): number[] {
  return [...text.matchAll(/ seq="(\d+)" /g)].map(([, sequence]) => Number(sequence));
}

const ALL = Array.from({ length: COUNT }, (_, at) => at + 1);

describe("Records for a syslog server over TLS", () => {
  const [ours, theirs] = [makeAuthority("Ours"), makeAuthority("Theirs")];
  const server = makeNode("localhost", ours);
  const client = makeNode("n1", ours);
  let file: (name: string) => string;

  beforeEach(() => {
    const directory = temporaryDirectory();
    file = (name) => join(directory, name);
    const write = (name: string, made: Made): void => writeFileSync(file(name), made.pem);
    write("ours.crt", ours);
    write("theirs.crt", theirs);
    writeFileSync(file("server.pem"), server.pem + server.keyPem);
    writeFileSync(file("client.pem"), client.pem + client.keyPem);
  });

  /**
   * Starts `openssl s_server`, which accepts only client certificates from the CA `authority`. The returned `text` collects the
   * server's output.
   */
  async function listen(port: number, authority: string, version: string) {
    const files = ["-cert", file("server.pem"), "-CAfile", file(authority)];
    const process = spawn(
      "openssl",
      ["s_server", "-accept", `127.0.0.1:${port}`, ...files, version, "-Verify", "2"].concat(
        "-verify_return_error",
      ),
      { stdio: ["pipe", "pipe", "pipe"] },
    );
    let warnings = "";
    let hasEnded = false;
    const ended = once(process, "close").then(() => (hasEnded = true));
    /** Kills the server and waits for it to exit, because it holds its port until then, which may be long after the signal. */
    const stop = async (): Promise<void> => {
      process.kill();
      await ended;
    };
    const received = { text: "", stop };
    onTestFinished(stop);
    process.stderr.on("data", (bytes: Buffer) => (warnings += bytes.toString("latin1")));
    process.stdout.on("data", (bytes: Buffer) => (received.text += bytes.toString("latin1")));
    await until(() => hasEnded || received.text.includes("ACCEPT"), "the start of the server");
    if (hasEnded) throw new Error(`the server did not start: ${warnings}`);
    return received;
  }

  function open(port: number): { queue: SinkQueue; clock: ManualAuditClock } {
    const clock = new ManualAuditClock();
    const sink = new SyslogSink({
      url: `tls://localhost:${port}`,
      caCertFile: file("ours.crt"),
      certFile: file("client.pem"),
      keyFile: file("client.pem"),
      processId: 1,
      timeoutMs: TIMEOUT_MS,
    });
    return { clock, queue: new SinkQueue(sink, clock, 1_000_000) };
  }

  it.each(["-tls1_3", "-tls1_2"])(
    "stay queued while the server rejects the node's certificate, and are delivered once the server accepts that certificate (%s)",
    async (version) => {
      const [port] = await freePorts(1);
      const refusing = await listen(port, "theirs.crt", version);
      const { queue, clock } = open(port);
      for (const record of sealed()) queue.enqueue(record);
      for (const failures of [1, 2, 3]) {
        await until(() => queue.counters.failures >= failures);
        expect(queue.counters).toMatchObject({ delivered: 0, dropped: 0 });
        expect(queue.failure).not.toBeNull();
        clock.advance(RETRY_DELAY_MS_MAX);
      }
      expect(queue.queuedRecords).toBe(COUNT);
      expect(sequencesIn(refusing.text)).toEqual([]);
      await refusing.stop();

      const taking = await listen(port, "ours.crt", version);
      await until(() => {
        if (queue.failure !== null) clock.advance(RETRY_DELAY_MS_MAX);
        return sequencesIn(taking.text).length >= COUNT;
      });
      expect(sequencesIn(taking.text).slice(0, COUNT)).toEqual(ALL);
      clock.advance(SYSLOG_SETTLES_MS);
      expect(queue.counters).toMatchObject({ delivered: COUNT, dropped: 0 });
      expect(queue.queuedBytes).toBe(0);
      await queue.close(TIMEOUT_MS);
    },
  );

  it("count as dropped if the node stops before the server accepted them", async () => {
    const [port] = await freePorts(1);
    await listen(port, "theirs.crt", "-tls1_3");
    const { queue } = open(port);
    for (const record of sealed()) queue.enqueue(record);
    await queue.close(TIMEOUT_MS);
    expect(queue.counters).toMatchObject({ delivered: 0, dropped: COUNT });
  });

  it("count as delivered when the node stops, if the server has read all of them", async () => {
    const [port] = await freePorts(1);
    const received = await listen(port, "ours.crt", "-tls1_3");
    const { queue } = open(port);
    for (const record of sealed()) queue.enqueue(record);
    await queue.close(TIMEOUT_MS);
    expect(queue.counters).toMatchObject({ delivered: COUNT, dropped: 0 });
    await until(() => sequencesIn(received.text).length === COUNT);
  });
});

describe("Records for a syslog server over TCP", () => {
  it("are resent in order if the connection breaks soon after they were sent", async () => {
    const received: string[] = [];
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      const at = sockets.push(socket) - 1;
      received[at] = "";
      socket.on("error", () => undefined);
      socket.on("data", (bytes) => (received[at] += bytes.toString("latin1")));
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const { port } = server.address() as AddressInfo;
    const clock = new ManualAuditClock();
    const url = `tcp://127.0.0.1:${port}`;
    const sink = new SyslogSink({ url, caCertFile: null, processId: 1, timeoutMs: TIMEOUT_MS });
    const queue = new SinkQueue(sink, clock, 1_000_000);
    const [first, ...others] = sealed();
    queue.enqueue(first);
    await until(() => sequencesIn(received[0] ?? "").length === 1);
    clock.advance(SYSLOG_SETTLES_MS);
    for (const record of others) queue.enqueue(record);
    await until(() => sequencesIn(received[0]).length === COUNT);
    // The server has read the records, but the node cannot know whether the server stored them before the connection broke.
    sockets[0].destroy();
    await until(() => queue.failure !== null);
    expect(queue.counters).toEqual({ delivered: 1, failures: 1, dropped: 0 });
    clock.advance(RETRY_DELAY_MS_MAX);
    await until(() => sequencesIn(received[1] ?? "").length === COUNT - 1);
    expect(sequencesIn(received[1])).toEqual(ALL.slice(1));

    // After SYSLOG_SETTLES_MS the records count as delivered, so losing the connection then is not a failure.
    clock.advance(SYSLOG_SETTLES_MS);
    sockets[1].destroy();
    await queue.close(TIMEOUT_MS);
    expect(queue.counters).toEqual({ delivered: COUNT, failures: 1, dropped: 0 });
  });
});
