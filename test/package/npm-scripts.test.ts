/** Tests how the repository's npm scripts end: when npm is killed, and on a Node.js that is too old. */
import { delimiter, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { prepare } from "../../scripts/setup/prepare.ts";
import { devWords, freeClusterPorts, LaunchedFerrite } from "../promises/launch.ts";
import { repository } from "../repository/planted-tree.ts";
import { expectEndsWithLauncher, processIdOfNode, scriptOf } from "./killed-launcher.ts";
import { Outside } from "./outside.ts";

const outside = new Outside();
let oldNode: string;

beforeAll(async () => {
  // Install and build first. Otherwise the scripts under test could reinstall the packages, into a store in the test's temporary
  // home directory.
  await prepare();
  oldNode = await outside.node("20.20.2");
});
afterAll(() => outside.remove());

test.each(["start", "ferrite", "test", "test:ci", "test:long", "package", "prepare", "prepack"])(
  "`npm run %s` on Node.js 20 names the required version",
  async (script) => {
    const path = `PATH=${dirname(oldNode)}${delimiter}${process.env["PATH"]}`;
    expect(await outside.refusal(repository, "env", path, "npm", "run", "-s", script)).toMatch(
      /^ferrite: this is Node\.js 20\.20\.2; Ferrite needs 26 or newer\.\nInstall it .*\n$/,
    );
  },
);

test("the script of `npm run ferrite` runs the node in its own process", async () => {
  const { base, http } = await freeClusterPorts(1);
  const launcher = await LaunchedFerrite.start({
    program: join(repository, "scripts/ferrite.mjs"),
    folder: outside.folder("script"),
    words: ["start", "--port", `${base}`, "--http-port", `${http[0]}`],
    httpPorts: http,
  });
  onTestFinished(() => launcher.end("SIGTERM"));
  expect(await processIdOfNode(base)).toBe(launcher.pid);
});

test.each(["SIGTERM", "SIGKILL"] as const)(
  "%s to npm stops the nodes that `npm start` has started",
  async (signal) => {
    const ports = await freeClusterPorts(3);
    const npm = ["--prefix", repository, "--no-update-notifier", "start", "--"];
    const launcher = await LaunchedFerrite.start({
      program: scriptOf("npm"),
      folder: outside.folder(signal),
      words: [...npm, ...devWords(ports).slice(1)],
      httpPorts: ports.http,
    });
    await expectEndsWithLauncher(launcher, signal, ports.clients);
  },
);
