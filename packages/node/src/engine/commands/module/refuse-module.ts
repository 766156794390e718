import type { EdgeContext } from "../command.ts";

/** MODULE LOAD and LOADEX. Clients know the error word by word, so the reason stands where it sends them. */
export function refuseModule({ reply, server }: EdgeContext): void {
  server.explainModules();
  reply.error("ERR Error loading the extension. Please check the server logs.");
}
