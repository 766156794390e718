import { createServer, type Server, type Socket } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { RetryingSession, openImportSession } from "../../src/import/import-session.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

/** Starts a server that sends these replies in order, one per request. A null closes the connection. */
async function serverReplying(...replies: readonly (string | null)[]): Promise<number> {
  const left = [...replies];
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("data", () => {
      const reply = left.shift() ?? null;
      if (reply === null) socket.destroy();
      else socket.write(reply);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

async function openSession(port: number, outages: string[] = []): Promise<RetryingSession> {
  const address = { host: "127.0.0.1", port };
  const session = await RetryingSession.open({
    open: () => Promise.resolve(new NodeSession(address, { tls: null, timeoutMs: 60_000 })),
    onOutage: (problem) => void outages.push(problem),
  });
  onTestFinished(() => session.close());
  return session;
}

describe("RetryingSession", () => {
  it("retries after transient errors, and reconnects after a broken connection", async () => {
    const outages: string[] = [];
    const port = await serverReplying(
      "-CLUSTERDOWN no leader\r\n",
      null,
      "-LOADING wait\r\n",
      "+OK\r\n",
    );
    const session = await openSession(port, outages);
    expect(await session.askOne("SET", "a", "1")).toBe("OK");
    expect(session.repeats).toBe(3);
    // The three failures are one outage, so it is reported once.
    expect(outages).toEqual([`127.0.0.1:${port}: CLUSTERDOWN no leader`]);
  });

  it("retries authentication while a restarted node is loading, but not after a wrong password", async () => {
    const ok = "+OK\r\n";
    const port = await serverReplying(
      ok,
      null,
      "-LOADING wait\r\n",
      ok,
      ok,
      null,
      "-WRONGPASS no\r\n",
    );
    const world = new FakeWorld();
    world.environment = { FERRITE_PASSWORD: "sesame" };
    const session = await openImportSession(world, {
      host: "127.0.0.1",
      port,
      timeout: 60_000,
      json: false,
    });
    onTestFinished(() => session.close());
    expect(await session.askOne("SET", "a", "1")).toBe("OK");
    await expect(session.askOne("SET", "a", "1")).rejects.toThrow(
      "the password of default is wrong",
    );
  });

  it("does not retry a permanent error such as NOPERM", async () => {
    const session = await openSession(await serverReplying("-NOPERM no\r\n"));
    await expect(session.askOne("SET", "a", "1")).rejects.toThrow("NOPERM no");
  });

  it("fails a pending request instead of retrying it when the session is closed", async () => {
    const session = await openSession(await serverReplying(null));
    const pending = session.ask([["PING"]]);
    session.close();
    await expect(pending).rejects.toThrow(/closed without a reply/);
  });
});
