/** The HTTP server of a node that has no cluster yet or is still loading its data. */
import { sendText } from "./send-text.ts";
import { formatChecks, addStartupProbe } from "./probes.ts";
import { createListener, listen, type HttpServerHandle, type ListenOptions } from "./listener.ts";

export interface WaitingServerOptions extends ListenOptions {
  /** A description of what the node is waiting for. */
  problem(): string;
  /** The unfinished startup step, or null if the node only waits. */
  startupProblem(): string | null;
}

/**
 * Stands in for `startHttpServer`: reports that the node is alive but not ready, and why. Close it before starting the
 * real server.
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
