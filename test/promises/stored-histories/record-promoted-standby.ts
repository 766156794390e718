/**
 * Records two voters and two standby nodes of a release after a promotion. Both promoted nodes have `promoted.json`. The first former
 * voter has returned and has `superseded.json`, and the second does not know of the promotion yet.
 *
 *     node --conditions=@ferrite/source test/promises/stored-histories/record-promoted-standby.ts COMMIT
 */
import { deepStrictEqual } from "node:assert";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { releasedProgram } from "../releases/released-program.ts";
import { RecordedNodes } from "./recording.ts";

const [EAST, WEST] = [{ region: "east" }, { region: "west" }];

const [commit = ""] = process.argv.slice(2);
const nodes = await RecordedNodes.prepare(4, { founders: 2 });
const { cluster } = nodes;
nodes.program = releasedProgram(commit);
try {
  await nodes.start([0, 1], EAST);
  for (const { index, name } of cluster.nodes.slice(2)) {
    cluster.spawn(index, WEST);
    await nodes.run("FERRITE.MEMBER", "ADD", name, "LEARNER", "WAIT", "100000");
    await cluster.ready(index);
  }
  await nodes.run("SET", "before", "the promotion");
  await cluster.caughtUp();
  const clusterId = String((await cluster.status(0)).get("cluster_id"));
  for (const index of [0, 1]) await cluster.end(index, "SIGKILL");
  const words = ["standby", "promote", "--yes-i-give-up-the-other-members", clusterId];
  const promoted = await runProgram(process.execPath, [
    nodes.program,
    ...words,
    ...cluster.flags(2, WEST),
  ]);
  deepStrictEqual(promoted.exitCode, 0, promoted.errorOutput);
  for (const index of [2, 3]) await cluster.ready(index);
  deepStrictEqual(await cluster.call(2, "SET", "after", "the promotion"), "OK");
  cluster.spawn(0, EAST);
  await until("the former voter is superseded", () => {
    return existsSync(join(cluster.nodes[0].dataDir, "superseded.json"));
  });
  await cluster.endAll();
  nodes.saveDirectories(`promoted-standby-${commit}`);
} finally {
  await nodes.close();
}
