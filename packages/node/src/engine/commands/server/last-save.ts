import type { ServerView } from "../views/server-view.ts";

/** Unix seconds of the last moment when everything written before it was known to be in a snapshot (LASTSAVE). */
export function lastSaveSeconds(server: ServerView): number {
  const { savedAgoMs } = server.replica.saves.facts();
  const atMs = savedAgoMs === null ? server.startedAtMs : server.nowMs() - savedAgoMs;
  return Math.floor(atMs / 1000);
}
