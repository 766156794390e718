/**
 * `pnpm bench migration [--elements N] [--writes N]`: a cutover from a busy Redis with a Sentinel to three nodes, with a
 * failover at the source and a leader kill in the middle. It fails if the sides differ or a large key is dumped.
 *
 *   --elements N   of the stream, the list and the sorted set; default 1000000
 *   --writes N     per second, besides a BullMQ queue; default 2000
 */
import { parseArgs } from "node:util";
import { runMigration } from "./scenario.ts";

const { values } = parseArgs({
  options: {
    elements: { type: "string", default: "1000000" },
    writes: { type: "string", default: "2000" },
  },
});
const result = await runMigration(Number(values.elements), Number(values.writes), console.log);
console.log(JSON.stringify(result));
// Exit explicitly, because a BullMQ worker keeps reconnecting to the stopped servers.
process.exit(0);
