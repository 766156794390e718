import type { EdgeContext } from "../../command.ts";
import type { BackupReader } from "../../views/backups-view.ts";

/** The client that asks. It is known by its id, so that its connection is not kept for it. */
export function readerOf({ server, client: { id } }: EdgeContext): BackupReader {
  return { hasGone: () => server.clientById(id) === undefined };
}
