/** Tests how the HTTP port behaves when its connection slots (http-connections-max) are all in use. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createAuthority, issueNodeCertificate } from "../../../../cli/src/certs/index.ts";
import { keepConnection } from "../../../src/server/http/connection-slots.ts";
import { HTTP_LIMITS } from "../../../src/server/http/limits.ts";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import { serverContextOptions } from "../../../src/server/redis/tls/tls-context.ts";
import {
  coldOpenFilesLimit,
  httpConnectionLimit,
} from "../../../src/app/startup/boot/client-limits.ts";
import { testConfig } from "../redis/support/test-server.ts";
import { TestCredentials } from "../redis/support/tls-fixture.ts";
import { FakeNode } from "./fakes.ts";

const { spareConnectionsMax } = HTTP_LIMITS;
const GET = "GET /health HTTP/1.1\r\nhost: x\r\n\r\n";
const PROBE = "GET /livez HTTP/1.1\r\nhost: x\r\n\r\n";

function post(bodyBytes: number): string {
  return `POST /insert HTTP/1.1\r\nhost: x\r\ncontent-length: ${bodyBytes}\r\n\r\n${"x".repeat(bodyBytes)}`;
}

describe.each(["in the clear", "over TLS"])("an HTTP port that serves %s", (way) => {
  let server: HttpServerHandle;
  let ca: string;
  let countMax: number;
  let isLeaving: boolean;
  let refusals: number;
  let doneCount: number;
  /** The callbacks of liveness probes that are waiting for the Raft log's worker thread to reply to a ping. */
  let pings: (() => void)[];
  let sockets: Socket[];

  beforeEach(async () => {
    [countMax, isLeaving, refusals, doneCount, pings, sockets] = [2, false, 0, 0, [], []];
    const authority = await createAuthority();
    ca = authority.certificatePem;
    const credentials = new TestCredentials(
      await issueNodeCertificate(authority, { name: "node-a" }),
      [],
    );
    const tls = {
      context: () => serverContextOptions(testConfig(), credentials.current()),
      onChange: (listener: () => void) => credentials.onChange(listener),
      handshakeTimeoutMs: 60_000,
    };
    server = await new FakeNode().start({
      tls: way === "over TLS" ? tls : null,
      places: {
        countMax: () => countMax,
        isLeaving: () => isLeaving,
        onRefusal: () => void refusals++,
      },
      liveness: { pingLogWorker: (onAnswer) => void pings.push(onAnswer) },
      requestTimeoutMs: 300_000,
      livenessTimeoutMs: 300_000,
      loadApi: () =>
        Promise.resolve((_request, response) => {
          doneCount++;
          keepConnection(response);
          response.end("done");
        }),
    });
  });
  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    for (const answer of pings) answer();
    await server.close();
  });

  async function open(): Promise<Socket> {
    const place = { host: "127.0.0.1", port: server.address.port };
    const socket = way === "over TLS" ? connectTls({ ...place, ca }) : connect(place);
    sockets.push(socket);
    await once(socket, way === "over TLS" ? "secureConnect" : "connect");
    return socket.setEncoding("latin1");
  }

  async function ask(socket: Socket, request: string): Promise<string> {
    socket.write(request);
    return ((await once(socket, "data")) as [string])[0];
  }

  async function takeAllSlots(): Promise<readonly Socket[]> {
    const withSlot = [await open(), await open()];
    for (const socket of withSlot) expect(await ask(socket, post(1))).toMatch(/keep-alive/i);
    return withSlot;
  }

  async function untilClosed(socket: Socket): Promise<string> {
    let text = "";
    for await (const part of socket) text += part as string;
    return text;
  }

  it("serves a health probe without a slot and closes its connection, and keeps serving the connections that have a slot", async () => {
    const [withSlot] = await takeAllSlots();
    const probe = await open();
    probe.write(GET);
    expect(await untilClosed(probe)).toMatch(/^HTTP\/1\.1 200 .*connection: close.*ok\n$/is);
    expect(await ask(withSlot, post(1))).toMatch(/^HTTP\/1\.1 200 /);
    expect(refusals).toBe(0);
  });

  it.each([1, 2_000_000])(
    "responds with 503 and the reason to a POST of %d bytes that has no slot",
    async (bytes) => {
      await takeAllSlots();
      const late = await open();
      late.write(post(bytes));
      expect(await untilClosed(late)).toMatch(
        /^HTTP\/1\.1 503 .*retry-after: 1.*"this port has reached its limit of 2 connections \(http-connections-max\)/s,
      );
      expect(refusals).toBe(1);
    },
  );

  it("frees a slot when a connection closes or the limit is raised", async () => {
    const [withSlot] = await takeAllSlots();
    withSlot.destroy();
    await expect.poll(async () => await ask(await open(), post(1))).toMatch(/^HTTP\/1\.1 200 /);
    expect(await ask(await open(), post(1))).toMatch(/^HTTP\/1\.1 503 /);
    countMax = 3;
    expect(await ask(await open(), post(1))).toMatch(/^HTTP\/1\.1 200 /);
  });

  it("responds and then closes the connection while the node is draining", async () => {
    const [withSlot] = await takeAllSlots();
    isLeaving = true;
    withSlot.write(post(1));
    expect(await untilClosed(withSlot)).toMatch(/^HTTP\/1\.1 200 .*connection: close.*done$/is);
  });

  it("does not run pipelined requests that follow the response that closes the connection", async () => {
    const [withSlot] = await takeAllSlots();
    [isLeaving, doneCount] = [true, 0];
    withSlot.write(post(1).repeat(3));
    expect((await untilClosed(withSlot)).match(/HTTP\/1\.1 /g)).toHaveLength(1);
    expect(doneCount).toBe(1);
  });

  it("lets unauthenticated clients keep at most half of the slots", async () => {
    countMax = 4;
    const first = await open();
    for (const socket of [first, await open()])
      expect(await ask(socket, GET)).toMatch(/connection: keep-alive/i);
    for (const socket of [await open(), await open(), await open()]) {
      socket.write(GET);
      expect(await untilClosed(socket)).toMatch(/^HTTP\/1\.1 200 .*connection: close/is);
    }
    const known = await open();
    for (const request of [post(1), GET])
      expect(await ask(known, request)).toMatch(/^HTTP\/1\.1 200 .*connection: keep-alive/is);
    expect(await ask(first, GET)).toMatch(/connection: close/i);
  });

  it("closes the oldest silent connection that has no slot, but not one whose probe is in progress", async () => {
    const [withSlot] = await takeAllSlots();
    const probe = await open();
    probe.write(PROBE);
    await expect.poll(() => pings.length).toBe(1);
    const oldest = untilClosed(await open());
    const next = await open();
    for (let count = 1; count < spareConnectionsMax; count++) await open();
    expect(await oldest).toBe("");
    pings[0]();
    expect(await untilClosed(probe)).toMatch(/^HTTP\/1\.1 200 /);
    for (const socket of [next, withSlot])
      expect(await ask(socket, GET)).toMatch(/^HTTP\/1\.1 200 /);
  });

  it("closes the oldest connection that has no slot if all such connections wait for slow responses", async () => {
    await takeAllSlots();
    const answers: Promise<string>[] = [];
    while (answers.length <= spareConnectionsMax) {
      const probe = await open();
      probe.write(PROBE);
      answers.push(untilClosed(probe));
      await expect.poll(() => pings.length, { interval: 1 }).toBe(answers.length);
    }
    for (const answer of pings) answer();
    const statuses = (await Promise.all(answers)).map((text) => text.slice(9, 12));
    expect(statuses).toEqual(["", ...Array.from({ length: spareConnectionsMax }, () => "200")]);
  });
});

it.each([
  [{}, null, 2000],
  [{}, 65_536, 2000],
  [{}, 11_266, 1000],
  [{ answersPort: 3000 }, 11_266, 436],
  [{}, 10_138, 256],
  [{ httpConnectionsMax: 10 }, 10_138, 10],
])(
  "the HTTP connection limit depends on the file descriptors that remain after maxclients: settings %o, descriptor limit %s",
  (change, files, slots) => {
    const config = { ...testConfig(), maxClients: 10_000, maxClientsReserved: 5, ...change };
    expect(httpConnectionLimit(config, files)).toBe(slots);
  },
);

it.each([
  [null, 4096],
  [65_536, 4096],
  [12_466, 100],
  [10_138, 16],
])(
  "the limit on open files for cold values (values moved to disk) depends on the file descriptors that remain after connections: descriptor limit %s",
  (files, limit) => {
    const config = { ...testConfig(), maxClients: 10_000, maxClientsReserved: 5 };
    expect(coldOpenFilesLimit(config, files)).toBe(limit);
  },
);
