/** `/startupz`: whether a node is still busy with its own start, which an orchestrator should leave alone. */
import type { FastifyInstance } from "fastify";
import { sendText } from "./answer.ts";

/** `problem`: what the node is doing, with how far it has come; null when its start is over. */
export function addStartupProbe(server: FastifyInstance, problem: () => string | null): void {
  server.get("/startupz", (_request, reply) => {
    const text = problem();
    return text === null ? sendText(reply, 200, "ok\n") : sendText(reply, 503, `${text}\n`);
  });
}
