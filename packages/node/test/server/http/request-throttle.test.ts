/** Tests a real HTTP port that receives more requests than may start in one event loop tick. */
import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createAuthority, issueNodeCertificate } from "../../../../cli/src/certs/index.ts";
import { keepConnection } from "../../../src/server/http/connection-slots.ts";
import { HTTP_LIMITS } from "../../../src/server/http/limits.ts";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import { serverContextOptions } from "../../../src/server/redis/tls/tls-context.ts";
import { testConfig } from "../redis/support/test-server.ts";
import { TestCredentials } from "../redis/support/tls-fixture.ts";
import { FakeNode } from "./fakes.ts";

const { requestsPerTickMax, pipelinedRequestsMax } = HTTP_LIMITS;

function post(body: string): string {
  return `POST /echo HTTP/1.1\r\nhost: x\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

function get(path: string): string {
  return `GET ${path} HTTP/1.1\r\nhost: x\r\n\r\n`;
}

/** Reads `count` responses and returns their bodies. The test server puts each body in square brackets. */
async function responses(socket: Socket, count: number): Promise<readonly string[]> {
  const bodies: string[] = [];
  let text = "";
  for await (const part of socket.iterator({ destroyOnReturn: false })) {
    const parts = (text + (part as string)).split("]");
    text = parts.pop() ?? "";
    bodies.push(...parts.map((answer) => answer.slice(answer.indexOf("[") + 1)));
    if (bodies.length >= count) break;
  }
  return bodies;
}

describe.each(["in the clear", "over TLS"])("an HTTP port that serves %s", (way) => {
  let server: HttpServerHandle;
  let ca: string;
  let sockets: Socket[];
  let begun: { readonly url: string; readonly turn: number }[];
  /** The responses to requests for /held, which the server leaves open until a test ends them. */
  let held: ServerResponse[];
  let bodyBytes: number;
  /** The event loop tick in which the server finished reading each request body. */
  let endTurns: number[];
  let turn: number;
  let counting: NodeJS.Immediate;

  function countTurns(): void {
    turn++;
    counting = setImmediate(countTurns);
  }

  beforeEach(async () => {
    [sockets, begun, held, endTurns, bodyBytes, turn] = [[], [], [], [], 0, 0];
    const authority = await createAuthority();
    ca = authority.certificatePem;
    const issued = await issueNodeCertificate(authority, { name: "node-a" });
    const tls = {
      context: () => serverContextOptions(testConfig(), new TestCredentials(issued, []).current()),
      onChange: () => () => undefined,
      handshakeTimeoutMs: 60_000,
    };
    server = await new FakeNode().start({
      tls: way === "over TLS" ? tls : null,
      requestTimeoutMs: 300_000,
      loadApi: () =>
        Promise.resolve((request, response) => {
          const { url = "" } = request;
          begun.push({ url, turn });
          keepConnection(response);
          if (url === "/held") {
            held.push(response);
            return;
          }
          const parts: Buffer[] = [];
          request.on("data", (part: Buffer) => {
            parts.push(part);
            bodyBytes += part.length;
          });
          request.on("end", () => {
            endTurns.push(turn);
            response.end(`[${parts.join("")}]`);
          });
        }),
    });
    // The first request loads the API's routes, so it is sent before the test starts counting.
    await responses(sent(await open(), post("")), 1);
    begun = [];
    countTurns();
  });
  afterEach(async () => {
    clearImmediate(counting);
    for (const socket of sockets) socket.destroy();
    await server.close();
  });

  async function open(): Promise<Socket> {
    const place = { host: "127.0.0.1", port: server.address.port };
    const socket = way === "over TLS" ? connectTls({ ...place, ca }) : connect(place);
    sockets.push(socket);
    await once(socket, way === "over TLS" ? "secureConnect" : "connect");
    return socket.setEncoding("latin1");
  }

  /**
   * Checks how many requests started in each event loop tick. The throttle refills its budget of requests only after the budget is
   * used up, so one tick can spend the rest of one budget plus a full one. The bound is therefore twice the limit.
   */
  function expectThrottled(): void {
    const counts = [...Map.groupBy(begun, (each) => each.turn).values()].map((all) => all.length);
    expect(Math.max(...counts)).toBeLessThanOrEqual(2 * requestsPerTickMax);
  }

  it.each([post(""), get("/echo")])(
    "limits the requests that start per tick across many connections: %j",
    async (request) => {
      while (sockets.length < 3 * requestsPerTickMax)
        await responses(sent(await open(), post("")), 1);
      await Promise.all(sockets.map((socket) => responses(sent(socket, request), 1)));
      expectThrottled();
    },
  );

  it("serves a long pipeline completely and in order, whatever its bodies contain", async () => {
    const bodies = Array.from({ length: 2000 }, (_, at) => `${at}${"\r\n\r\n".repeat(at % 3)}`);
    const socket = sent(await open(), bodies.map(post).join(""));
    expect(await responses(socket, bodies.length)).toEqual(bodies);
    expectThrottled();
  });

  it("serves a whole pipeline even if the client reads the responses so late that the server has paused reading", async () => {
    const bodies = Array.from({ length: 600 }, (_, at) => String(at).padEnd(30_000));
    const socket = sent(await open(), bodies.map(post).join(""));
    for (let before = -1; before !== begun.length;) {
      before = begun.length;
      for (let turns = 0; turns < 2000; turns++) await nextTurn();
    }
    expect(begun.length).toBeLessThan(bodies.length);
    expect(await responses(socket, bodies.length)).toEqual(bodies);
  });

  it("spreads the handling of long bodies that end simultaneously over several ticks", async () => {
    const request = post("x".repeat((requestsPerTickMax / 2) * HTTP_LIMITS.bytesPerRequestCounted));
    while (sockets.length < 12) await open();
    for (const socket of sockets) sent(socket, request.slice(0, -1));
    await expect
      .poll(() => bodyBytes)
      .toBe(sockets.length * (request.length - request.lastIndexOf("\n") - 2));
    endTurns = [];
    await Promise.all(sockets.map((socket) => responses(sent(socket, "x"), 1)));
    expect(new Set(endTurns).size).toBeGreaterThan(2);
  });

  it("reads a body with very many lines over several ticks, and delivers it intact", async () => {
    const body = "ab\n".repeat(5 * requestsPerTickMax * HTTP_LIMITS.pieceLinesMax);
    expect(await responses(sent(sockets[0], post(body)), 1)).toEqual([body]);
    expect(endTurns.at(-1)).toBeGreaterThanOrEqual(begun[0].turn + 3);
  });

  it("limits a connection's pending requests, and starts one more request after each response", async () => {
    sent(await open(), get("/held").repeat(1000));
    for (const count of [pipelinedRequestsMax, pipelinedRequestsMax + 1]) {
      await expect.poll(() => held.length).toBeGreaterThanOrEqual(count);
      await responses(sent(sockets[0], post("")), 1);
      expect(held).toHaveLength(count);
      held[count - pipelinedRequestsMax].end();
    }
  });

  it("serves a probe before queued POSTs, and also before queued GETs if the probe arrives on a new connection", async () => {
    while (sockets.length < 4 * requestsPerTickMax)
      await responses(sent(await open(), post("")), 1);
    const [kept, ...others] = sockets;
    const fresh = await open();
    for (const [probe, request] of [
      [kept, post("")],
      [fresh, get("/echo")],
    ] as const) {
      begun = [];
      const all = others.map((socket) => responses(sent(socket, request), 1));
      await Promise.all([...all, responses(sent(probe, get("/probe")), 1)]);
      expect(begun.findIndex(({ url }) => url === "/probe")).toBeLessThanOrEqual(
        2 * requestsPerTickMax,
      );
    }
  });
});

function sent(socket: Socket, text: string): Socket {
  socket.write(text);
  return socket;
}
