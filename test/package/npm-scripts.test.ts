/**
 * Tests that killing one of the repository's npm scripts stops the Ferrite nodes. A script may run on Node.js 20, while the nodes
 * run on the repository's own Node.js.
 */
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, test } from "vitest";
import { prepare } from "../../scripts/setup/prepare.mjs";
import { findProgram } from "../e2e/harness/program.ts";
import { devWords, freeClusterPorts, LaunchedFerrite } from "../promises/launch.ts";
import { repository } from "../repository/planted-tree.ts";
import { expectEndsWithLauncher } from "./killed-launcher.ts";
import { Outside } from "./outside.ts";

const outside = new Outside();
let node: string;

beforeAll(async () => {
  // Install and build first. Otherwise the scripts under test could reinstall the packages, into a store in the test's temporary
  // home directory.
  await prepare();
  node = await outside.node("20.20.2");
});
afterAll(() => outside.remove());

test("killing the launcher script of `npm run ferrite` stops the node", async () => {
  const { base, http } = await freeClusterPorts(1);
  const launcher = await LaunchedFerrite.start({
    program: join(repository, "scripts/ferrite.mjs"),
    node,
    folder: outside.folder("script"),
    words: ["start", "--port", `${base}`, "--http-port", `${http[0]}`],
    httpPorts: http,
  });
  await expectEndsWithLauncher(launcher, base);
});

test("killing npm stops the nodes that `npm start` has started", async () => {
  const ports = await freeClusterPorts(3);
  const npm = ["--prefix", repository, "--no-update-notifier", "start", "--"];
  const launcher = await LaunchedFerrite.start({
    program: realpathSync(findProgram("npm")!),
    folder: outside.folder("npm"),
    words: [...npm, ...devWords(ports).slice(1)],
    httpPorts: ports.http,
  });
  await expectEndsWithLauncher(launcher, ports.base);
});
