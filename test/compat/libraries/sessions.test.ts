/** Tests express-session with connect-redis. A session that starts on one node must continue on another. */
import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { RedisStore } from "connect-redis";
import session from "express-session";
import { createClient } from "redis";
import { afterAll, expect, test } from "vitest";
import { useServers } from "./servers.ts";

declare module "express-session" {
  interface SessionData {
    visits: number;
  }
}

/**
 * One visitor reaches several web servers, each connected to a different node. Each web server must see what the previous one
 * wrote.
 */
const servers = useServers();
const cleanups: (() => void)[] = [];
afterAll(() => {
  for (const cleanup of cleanups) cleanup();
});

/** Starts a web server that counts the visits of each session and stores its sessions through the given node. */
async function shop(node: number): Promise<{ url: string; store: RedisStore }> {
  const client = createClient({ socket: { port: servers.port(node), host: "127.0.0.1" } });
  await client.connect();
  const store = new RedisStore({ client, prefix: "session:", ttl: 60 });
  const sessions = session({ store, secret: "made up", resave: false, saveUninitialized: false });
  // No framework is needed, because the middleware works with Node.js's own request and response.
  const handle = sessions as unknown as (
    request: unknown,
    response: unknown,
    next: () => void,
  ) => void;
  const listener: RequestListener = (request, response) => {
    handle(request, response, () => {
      const current = (request as unknown as { session: session.SessionData & session.Session })
        .session;
      if (request.url === "/leave") {
        current.destroy(() => response.end("left"));
        return;
      }
      current.visits = (current.visits ?? 0) + 1;
      response.end(String(current.visits));
    });
  };
  const server: Server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => {
    server.closeAllConnections();
    server.close();
    client.destroy();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, store };
}

test("a session's visits are counted across all web servers, and a session destroyed on one server is gone on the others", async () => {
  const shops = await Promise.all([0, 1, 2].map((node) => shop(node)));
  const first = await fetch(shops[0].url);
  const cookie = first.headers.get("set-cookie")?.split(";")[0] ?? "";
  expect(await first.text()).toBe("1");
  const visit = async (at: number, path = ""): Promise<string> =>
    await (await fetch(shops[at].url + path, { headers: { cookie } })).text();
  expect([await visit(1), await visit(2), await visit(0)]).toEqual(["2", "3", "4"]);
  expect(await shops[1].store.length()).toBe(1);
  expect(await shops[2].store.ids()).toHaveLength(1);
  expect(await visit(1, "/leave")).toBe("left");
  expect(await visit(2)).toBe("1");
  await shops[0].store.clear();
  expect(await shops[1].store.length()).toBe(0);
});
