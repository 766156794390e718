import { createServer, type Server, type Socket } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { ClusterTopology } from "../../src/import/cluster-topology.ts";
import { RoutedSession } from "../../src/import/sessions.ts";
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

function openSession(port: number, outages: string[] = [], world?: FakeWorld): RoutedSession {
  const flags = { host: "127.0.0.1", port, timeout: 60_000, json: false };
  const topology = new ClusterTopology(world ?? new FakeWorld(), flags, `127.0.0.1:${port}`, null);
  // Without a world, no login precedes the requests.
  if (world === undefined)
    topology.connect = async () => new NodeSession(flags, { tls: null, timeoutMs: 60_000 });
  const session = new RoutedSession(topology, { onOutage: (problem) => outages.push(problem) });
  onTestFinished(() => session.close());
  return session;
}

describe("A session of an import", () => {
  it("retries after transient errors, and reconnects after a broken connection", async () => {
    const outages: string[] = [];
    const port = await serverReplying(
      "-CLUSTERDOWN no leader\r\n",
      null,
      "-LOADING wait\r\n",
      "+OK\r\n",
    );
    const session = openSession(port, outages);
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
    const session = openSession(port, [], world);
    expect(await session.askOne("SET", "a", "1")).toBe("OK");
    await expect(session.askOne("SET", "a", "1")).rejects.toThrow(
      "the password of default is wrong",
    );
  });

  it("does not retry a permanent error such as NOPERM", async () => {
    const session = openSession(await serverReplying("-NOPERM no\r\n"));
    await expect(session.askOne("SET", "a", "1")).rejects.toThrow("NOPERM no");
  });

  it("fails a pending request instead of retrying it when the session is closed", async () => {
    const session = openSession(await serverReplying(null));
    const pending = session.ask([["PING"]]);
    session.close();
    await expect(pending).rejects.toThrow(/closed without a reply|has ended/);
  });
});
