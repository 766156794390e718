/** The target of a dry run, which takes the path of a real import. It runs the writes on a private state that holds one key at a time. */
import { ScratchState } from "@ferrite/node/backup";
import { encodeCommands } from "../connection/resp-value.ts";
import type { Cluster } from "./cluster-topology.ts";
import { ImportReport } from "./import-report.ts";
import type { Request } from "./key-request.ts";
import { readLibraries } from "./libraries.ts";
import type { Target } from "./import-channel.ts";

/** As in the import channel, no key has expired at this time. */
const NOW_MS = 1;

/** Without a cluster, it behaves like an empty one. @throws CliError "unreachable" */
export async function dryRunTarget(cluster: Cluster | null): Promise<Target> {
  const scratch = new ScratchState();
  const run = (words: Request): string | null => scratch.write(encodeCommands([words]), NOW_MS);
  const libraries = cluster === null ? [] : await readLibraries(cluster.first, new ImportReport(0));
  for (const code of libraries) run(["FUNCTION", "LOAD", code]);
  return {
    cluster,
    run: async (words) => run(words),
    async apply(writes, hooks) {
      for (const [at, write] of writes.entries()) {
        const error = run(write.words);
        if (error !== null) hooks.refused(write, error);
        if (write.unit !== writes[at + 1]?.unit) run(["DEL", write.key]);
      }
    },
  };
}
