/** Requests between nodes of different shards, over real TLS. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:tls";
import type { TLSSocket } from "node:tls";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { createAuthority, issueNodeCertificate } from "../../../packages/cli/src/certs/index.ts";
import type { LinkedNode } from "../../../packages/node/src/cluster/shards/shard-links.ts";
import { SHARD_PROTOCOL } from "../../../packages/node/src/cluster/transport/handshake/tls-settings.ts";
import {
  encodeMessage,
  HELLO_BYTES_MAX,
} from "../../../packages/node/src/cluster/shards/links/shard-socket.ts";
import type { CallOutcome } from "../../../packages/node/src/cluster/shards/shards-view.ts";
import type { TlsFiles } from "../../../packages/node/src/platform/tls/source.ts";
import { withList, writeList, writeOwn } from "./changing-files.ts";
import { PeerFixture } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";
import { TcpProxy } from "./tcp-proxy.ts";

const FRAME_BYTES = 128 * 1024;
let fixture: PeerFixture;
let received: { readonly body: unknown; readonly from: LinkedNode }[];

beforeEach(() => {
  fixture = new PeerFixture();
  received = [];
});
afterEach(() => {
  vi.useRealTimers();
  return fixture.close();
});

/**
 * Starts a single-node shard that echoes the body of each request. It does not reply to the body "ignore", and replies to a number
 * with that many bytes.
 */
async function start(name: string, changes: NodeChanges = {}, files?: TlsFiles): Promise<TestNode> {
  const node = await fixture.node(name, files ?? (await fixture.nodeFiles(name)), {}, changes);
  await node.network.start();
  node.shards.listen(({ body }, from, reply) => {
    received.push({ body, from });
    fixture.eventWaiter.happened();
    if (body === "ignore") return;
    reply({ ok: true, body: typeof body === "number" ? Buffer.alloc(body) : body });
  });
  return node;
}

function ask(
  from: TestNode,
  to: TestNode,
  body: unknown,
  { name = to.identity.name, peerAddress = to.network.address, timeoutMs = 20_000 } = {},
): Promise<CallOutcome> {
  const request = { kind: "test", shardId: 1, clusterId: "one", to: null, body };
  return new Promise((done) => {
    from.shards.send({ name, peerAddress }, request, timeoutMs, done);
  });
}

function failure(text: RegExp, isSent: boolean): unknown {
  return { ok: false, errorText: expect.stringMatching(text), isSent };
}

function withJoinToken(joinToken: () => string): NodeChanges {
  return { discovery: { founders: null, seeds: null, joinToken } };
}

async function rawLink(to: TestNode, files: TlsFiles): Promise<TLSSocket> {
  const socket = connect({
    host: "127.0.0.1",
    port: Number(to.network.address.split(":")[1]),
    servername: to.identity.name,
    ca: readFileSync(files.caFile!),
    cert: readFileSync(files.certFile),
    key: readFileSync(files.keyFile),
    ALPNProtocols: [SHARD_PROTOCOL],
  });
  socket.on("error", () => undefined).resume();
  await once(socket, "secureConnect");
  return socket;
}

function framed(message: Buffer, length = message.length): Buffer {
  const header = Buffer.alloc(4);
  header.writeUInt32BE(length);
  return Buffer.concat([header, message]);
}

describe("requests between shards", () => {
  it("arrive intact and in order over one link, together with the sender's name", async () => {
    const [a, b] = [await start("a"), await start("b")];
    const bodies = Array.from({ length: 200 }, (_, i) => ({ i, bytes: Buffer.alloc(i * 300, i) }));
    const outcomes = await Promise.all(bodies.map((body) => ask(a, b, body)));
    const digest = (body: unknown): string => {
      const { i, bytes } = body as (typeof bodies)[number];
      return `${i} ${bytes.toString("latin1")}`;
    };
    expect(received.map(({ body }) => digest(body))).toEqual(bodies.map(digest));
    expect(outcomes.map((each) => each.ok && digest(each.body))).toEqual(bodies.map(digest));
    expect(received[0].from).toEqual({ name: "a", hasJoinToken: false });
    expect(a.network.counters.dials).toBe(1);
  });

  it("are marked as carrying the join token only while sender and receiver have the same token", async () => {
    let token = "secret";
    const b = await start(
      "b",
      withJoinToken(() => token),
    );
    const a = await start(
      "a",
      withJoinToken(() => "secret"),
    );
    await ask(a, b, "right");
    await ask(
      await start(
        "c",
        withJoinToken(() => "guess"),
      ),
      b,
      "wrong",
    );
    token = "";
    await ask(a, b, "withdrawn");
    expect(received.map(({ from }) => from.hasJoinToken)).toEqual([true, false, false]);
  });

  it("fail at their timeout, and the link stays usable", async () => {
    const [a, b] = [await start("a"), await start("b")];
    await ask(a, b, "open");
    expect(await ask(a, b, "ignore", { timeoutMs: 20 })).toEqual(
      failure(/^CLUSTERDOWN .* no reply within 20 ms/, true),
    );
    expect(await ask(a, b, "next")).toEqual({ ok: true, body: "next" });
    expect(a.network.counters.dials).toBe(1);
  });

  it("are not sent if the sender has no certificates, or if the target does not serve shard requests or has stopped", async () => {
    const a = await start("a");
    const b = await fixture.node("b", await fixture.nodeFiles("b"), {});
    await b.network.start();
    expect(await ask(await fixture.node("c", null, {}), a, "x")).toEqual(
      failure(/^CLUSTERDOWN .*no peer certificates/, false),
    );
    expect(await ask(a, b, "x")).toEqual(failure(/^CLUSTERDOWN .*does not serve/, false));
    await b.network.stop();
    expect(await ask(await start("d"), b, "x")).toEqual(failure(/ECONNREFUSED/, false));
  });

  it("fail long before their timeout when the other node falls silent", async () => {
    const [a, b] = [await start("a", { limits: { shardSilenceMs: 500 } }), await start("b")];
    const proxy = await TcpProxy.to(b.network.address);
    const route = { peerAddress: proxy.address, timeoutMs: 600_000 };
    await ask(a, b, "open", route);
    proxy.hold();
    expect(await ask(a, b, "lost", route)).toEqual(failure(/silent for 500 ms/, true));
    await proxy.close();
  });

  it("fail if the request or its reply exceeds the frame limit, or if the send queue is full", async () => {
    const limits = { frameBytesMax: FRAME_BYTES, queueBytesMax: 1000 };
    const [a, b] = [await start("a", { limits }), await start("b", { limits })];
    const tooLarge = /exceeds peer-frame-bytes-max/;
    expect(await ask(a, b, Buffer.alloc(FRAME_BYTES))).toEqual(failure(tooLarge, false));
    expect(await ask(a, b, FRAME_BYTES)).toEqual(failure(tooLarge, true));
    const requests = await Promise.all([ask(a, b, Buffer.alloc(1000)), ask(a, b, "x")]);
    expect(requests).toMatchObject([{ ok: true }, failure(/too many bytes are queued/, false)]);
    const c = await start("c");
    const replies = await Promise.all(Array.from({ length: 20 }, () => ask(c, b, 1000)));
    expect(replies).toContainEqual(failure(/too many replies are queued/, true));
    expect(await ask(c, b, Buffer.alloc(FRAME_BYTES))).toMatchObject({ ok: false });
    expect((await b.refused("badFrame")).text).toMatch(/exceeds the limit of 131072/);
  });

  it("use a new link after an idle period or a certificate renewal", async () => {
    const files = await fixture.nodeFiles("b");
    const b = await start("b", {}, files);
    const [a, c] = [await start("a", { limits: { shardIdleMs: 1 } }), await start("c")];
    await Promise.all([ask(a, b, "first"), ask(c, b, "first")]);
    writeOwn(files, await issueNodeCertificate(await fixture.authority(), { name: "b" }));
    const dialsAfterRequest = (node: TestNode) => async (): Promise<number> => {
      expect(await ask(node, b, "next")).toMatchObject({ ok: true });
      return node.network.counters.dials;
    };
    await expect.poll(dialsAfterRequest(a), { timeout: 10_000 }).toBe(2);
    expect(c.network.counters.dials).toBe(1);
    await b.reload();
    await expect.poll(dialsAfterRequest(c), { timeout: 10_000 }).toBe(2);
  });
});

describe("a link between shards is refused", () => {
  afterEach(() => {
    expect(received.filter(({ body }) => body === "refused")).toEqual([]);
  });

  it("if the dialed node has another node's certificate (S31)", async () => {
    const [a, b] = [await start("a"), await start("b")];
    expect(await ask(a, b, "refused", { name: "c" })).toEqual(failure(/^CLUSTERDOWN/, false));
    expect(await a.refused("wrongIdentity")).toMatchObject({ side: "dialed", peer: "c" });
  });

  it("if the dialing node claims another node's name (S31)", async () => {
    const b = await start("b");
    const a = await start("a", { identity: { id: crypto.randomUUID(), name: "c" } });
    expect(await ask(a, b, "refused")).toEqual(failure(/it refused the link/, false));
    expect(await b.refused("wrongIdentity")).toMatchObject({ side: "accepted", peer: "c" });
  });

  it("if both nodes have the same name", async () => {
    const pair = await issueNodeCertificate(await fixture.authority(), { name: "a" });
    const twin = await start("a", {}, await fixture.files("twin", pair));
    expect(await ask(twin, await start("a"), "refused")).toEqual(failure(/must be unique/, false));
  });

  it("by both the dialing and the accepting side if the other's certificate is from another CA (S31)", async () => {
    const other = await createAuthority();
    const files = await fixture.files("c", await issueNodeCertificate(other, { name: "c" }), other);
    const [b, c] = [await start("b"), await start("c", {}, files)];
    expect(await ask(b, c, "refused")).toEqual(failure(/^CLUSTERDOWN/, false));
    await rawLink(b, { ...files, caFile: (await fixture.nodeFiles("d")).caFile });
    await fixture.eventWaiter.until(() => b.refusals.length === 2);
    expect(b.refusals).toMatchObject([
      { reason: "untrusted", side: "dialed" },
      { reason: "untrusted", side: "accepted" },
    ]);
  });

  it.each(["other", ""])(
    "if the dialing node has a different cluster token (%j)",
    async (clusterToken) => {
      const [a, b] = [await start("a", { clusterToken }), await start("b")];
      expect(await ask(a, b, "refused")).toEqual(failure(/cluster tokens .* differ/, false));
      expect(b.network.refusals.wrongToken).toBe(1);
    },
  );

  it("in both directions once the certificate is revoked, even if the link is already open (S34)", async () => {
    const authority = await fixture.authority();
    const pair = await issueNodeCertificate(authority, { name: "a" });
    const files = await withList(fixture.directory, await fixture.nodeFiles("b"), authority);
    const [a, b] = [
      await start("a", {}, await fixture.files("a", pair)),
      await start("b", {}, files),
    ];
    const waiting = Promise.all([ask(a, b, "ignore"), ask(b, a, "ignore")]);
    await fixture.eventWaiter.until(() => received.length === 2);
    await writeList(files, authority, [pair]);
    await b.reload();
    expect(await waiting).toEqual([failure(/^CLUSTERDOWN/, true), failure(/revoked/, true)]);
    expect(await ask(a, b, "refused")).toEqual(failure(/^CLUSTERDOWN/, false));
    expect(b.network.refusals.revoked).toBe(3);
  });

  it("once peer-allowed-san excludes the node, even if the link is already open", async () => {
    let allowedSan = ["*.example.org"];
    const policy = () => ({ allowedSan, closeExpired: true });
    const pair = await issueNodeCertificate(await fixture.authority(), { name: "pod.example.org" });
    const a = await start("a", { policy }, await fixture.files("a", pair));
    const b = await start("b", { policy });
    const waiting = ask(a, b, "ignore");
    await fixture.eventWaiter.until(() => received.length === 1);
    allowedSan = [];
    b.network.reviewLinks();
    expect(b.network.refusals.wrongIdentity).toBe(1);
    expect(await waiting).toEqual(failure(/^CLUSTERDOWN/, true));
  });

  it("once the certificate expires, even if the link is already open (S33)", async () => {
    const b = await start("b");
    const a = await start("a");
    const waiting = ask(a, b, "ignore");
    await fixture.eventWaiter.until(() => received.length === 1);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 10 * 366 * 86_400_000 });
    expect(await waiting).toEqual(failure(/^CLUSTERDOWN/, true));
    expect(a.network.refusals.expired + b.network.refusals.expired).toBeGreaterThan(0);
  });

  it("when the limit of shard links is reached, but open links do not count towards the limit of pending handshakes", async () => {
    const b = await start("b", { limits: { shardLinksMax: 2, pendingHandshakesMax: 1 } });
    expect(await ask(await start("a"), b, "x")).toMatchObject({ ok: true });
    expect(await ask(await start("c"), b, "x")).toMatchObject({ ok: true });
    expect(await ask(await start("d"), b, "refused")).toMatchObject({ ok: false, isSent: false });
    await b.refused("tooManyAsking");
  });

  it.each([
    ["an oversized hello", framed(Buffer.alloc(0), HELLO_BYTES_MAX + 1), "badFrame"],
    ["an empty frame", framed(Buffer.alloc(0)), "badFrame"],
    ["truncated MessagePack", framed(Buffer.from([0xdd, 0xff, 0xff, 0xff, 0xff])), "badFrame"],
    [
      "a request that precedes the hello",
      framed(encodeMessage([2, 0, "k", 1, "c", null, "refused"])),
      "badFrame",
    ],
    [
      "a hello with a false proof of the cluster token",
      framed(encodeMessage([0, "a", "0".repeat(64), null])),
      "wrongToken",
    ],
    ["silence until the handshake timeout", Buffer.alloc(0), "handshakeTimeout"],
  ] as const)("after %s", async (_what, bytes, reason) => {
    const limits = reason === "handshakeTimeout" ? { handshakeTimeoutMs: 1000 } : {};
    const b = await start("b", { limits });
    const socket = await rawLink(b, await fixture.nodeFiles("a"));
    const closed = new Promise((resolve) => socket.once("close", resolve));
    socket.write(bytes);
    await closed;
    expect(b.refusals).toMatchObject([{ reason, side: "accepted" }]);
  });
});
