import type { ServerView } from "../views/server-view.ts";

/** Whether commands on keys are answered with LOADING, for whatever reason. */
export function isLoading(server: ServerView): boolean {
  const refusal = server.readinessRefusal();
  return server.replica.isCatchingUp() || refusal?.startsWith("LOADING ") === true;
}
