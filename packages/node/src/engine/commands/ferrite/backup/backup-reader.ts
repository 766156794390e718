import type { EdgeContext } from "../../command.ts";
import type { BackupReader } from "../../views/backups-view.ts";

/** Shards restored to one time could lose or repeat the slots that were moving then. The CLI looks for "sharded cluster". */
export const NO_ARCHIVE_OF_SHARDS =
  "ERR log archiving (--archive) is not supported in a sharded cluster; take periodic backups instead";

/** The client that asks. It is known by its id, so that its connection is not kept for it. */
export function readerOf({ server, client: { id } }: EdgeContext): BackupReader {
  return { hasGone: () => server.clientById(id) === undefined };
}
