import type { ServerView } from "../server-view.ts";

/** Whether commands on keys currently get a LOADING error. */
export function isLoading(server: ServerView): boolean {
  const refusal = server.readinessRefusal();
  return server.replica.isCatchingUp() || refusal?.startsWith("LOADING ") === true;
}
