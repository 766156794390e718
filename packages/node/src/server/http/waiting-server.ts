/** What a node answers over HTTP that has no cluster yet, or is busy with its disk. */
import { sendText } from "./answer.ts";
import { formatChecks, addStartupProbe } from "./probes.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";

export interface WaitingServerOptions extends ListenOptions {
  /** What it waits for, for people. */
  problem(): string;
  /** What the node is still doing for its start, or null: it only waits. */
  startupProblem(): string | null;
}

/**
 * Listens in the place of `startHttpServer` while a node waits for its cluster or reads its disk: it lives, and is not ready,
 * and says why. There is nothing to measure, to ask or to steer yet. Close it before the other one listens.
 */
export async function startWaitingServer(options: WaitingServerOptions): Promise<HttpServerHandle> {
  const server = createListener(options.tls ?? null);
  for (const path of ["/health", "/livez"]) {
    server.get(path, (_request, reply) => sendText(reply, 200, "ok\n"));
  }
  addStartupProbe(server, () => options.startupProblem());
  server.get("/readyz", (_request, reply) => {
    const checks = [{ name: "cluster", failure: options.problem() }];
    return sendText(reply, 503, formatChecks("readyz", checks));
  });
  server.get("/metrics", (_request, reply) =>
    sendText(reply, 503, "Metrics are not available until the node has joined a cluster.\n"),
  );
  server.all("/*", (_request, reply) =>
    reply
      .code(503)
      .type("application/json")
      .send(JSON.stringify({ error: options.problem() })),
  );
  return await listen(server, options);
}
