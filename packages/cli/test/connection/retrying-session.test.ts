import { createServer, type Server, type Socket } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { RetryingSession } from "../../src/connection/retrying-session.ts";
import { openImportSession } from "../../src/import/import-session.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

/** Gives one answer after the other to whatever is asked; null ends the connection. */
async function answering(...answers: readonly (string | null)[]): Promise<number> {
  const left = [...answers];
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("data", () => {
      const answer = left.shift() ?? null;
      if (answer === null) socket.destroy();
      else socket.write(answer);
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

async function patient(port: number, troubles: string[] = []): Promise<RetryingSession> {
  const address = { host: "127.0.0.1", port };
  const session = await RetryingSession.open({
    open: () => Promise.resolve(new NodeSession(address, { tls: null, timeoutMs: 60_000 })),
    onOutage: (problem) => void troubles.push(problem),
  });
  onTestFinished(() => session.close());
  return session;
}

describe("A session that is patient", () => {
  it("asks again what could not be done, and over a new connection when one broke", async () => {
    const troubles: string[] = [];
    const port = await answering(
      "-CLUSTERDOWN no leader\r\n",
      null,
      "-LOADING wait\r\n",
      "+OK\r\n",
    );
    const session = await patient(port, troubles);
    expect(await session.askOne("SET", "a", "1")).toBe("OK");
    expect(session.repeats).toBe(3);
    // Once, as it was one time of trouble.
    expect(troubles).toEqual([`127.0.0.1:${port}: CLUSTERDOWN no leader`]);
  });

  it("logs in again until a node that has restarted knows the users, and not with a wrong password", async () => {
    const ok = "+OK\r\n";
    const port = await answering(ok, null, "-LOADING wait\r\n", ok, ok, null, "-WRONGPASS no\r\n");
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

  it("takes every other error for an answer", async () => {
    const session = await patient(await answering("-NOPERM no\r\n"));
    await expect(session.askOne("SET", "a", "1")).rejects.toThrow("NOPERM no");
  });

  it("ends at once when it is closed", async () => {
    const session = await patient(await answering(null));
    const asked = session.ask([["PING"]]);
    session.close();
    await expect(asked).rejects.toThrow(/closed without a reply/);
  });
});
