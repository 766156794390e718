import { afterEach, expect, it } from "vitest";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import { startWaitingServer } from "../../../src/server/http/http-server.ts";

let server: HttpServerHandle | null = null;
afterEach(async () => {
  await server?.close();
  server = null;
});

it("a node that waits for its cluster is live but not ready, and reports what it waits for", async () => {
  let problem = "Waiting for n2 to form the cluster.";
  let startupProblem: string | null = null;
  server = await startWaitingServer({
    host: "127.0.0.1",
    port: 0,
    problem: () => problem,
    startupProblem: () => startupProblem,
  });
  const { port } = server.address;
  const get = async (path: string): Promise<[number, string]> => {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`);
    return [answer.status, await answer.text()];
  };
  expect(await get("/health")).toEqual([200, "ok\n"]);
  expect(await get("/livez")).toEqual([200, "ok\n"]);
  expect(await get("/startupz")).toEqual([200, "ok\n"]);
  startupProblem = "restoring the snapshot: 41 %";
  expect(await get("/startupz")).toEqual([503, "restoring the snapshot: 41 %\n"]);
  expect(await get("/readyz")).toEqual([
    503,
    "[-]cluster failed: Waiting for n2 to form the cluster.\nreadyz check failed\n",
  ]);
  problem = "Asking to join.";
  expect((await get("/readyz?verbose"))[1]).toContain("Asking to join.");
  expect((await get("/metrics"))[0]).toBe(503);
  expect(await get("/cluster/status")).toEqual([503, '{"error":"Asking to join."}']);
});
