import type { ServerView } from "../../views/server-view.ts";

const NAME_BYTES = 16;

/** Nobody else can guess it, and read what was held for another. */
export function newBackupName(server: ServerView): string {
  return server.randomBytes(NAME_BYTES).toString("hex");
}
