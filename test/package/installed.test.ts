/** The package as users install it: outside the repository, with npm or pnpm, from a file or a git URL. */
import { lstatSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { expectAwsSdk } from "../e2e/harness/aws-sdk.ts";
import { devWords, freeClusterPorts, LaunchedFerrite, type Ports } from "../promises/launch.ts";
import { until } from "../e2e/harness/cluster.ts";
import { RespClient } from "../e2e/harness/resp-client.ts";
import { repository } from "../repository/planted-tree.ts";
import { expectEndsWithLauncher, processIdOfNode, scriptOf } from "./killed-launcher.ts";
import { linkDependencies, writeExample } from "./manual-examples.ts";
import { Outside } from "./outside.ts";

const VITEST = join(repository, "node_modules/vitest/vitest.mjs");
const COMPILER = join(repository, "node_modules/typescript/bin/tsc");

const outside = new Outside();
/** The installations run concurrently, as they mostly wait. Each has its own folder, and fails only the tests that need it. */
const installed = {
  npmFile: later(),
  pnpmFile: later(),
  npmGit: later(),
  npmGlobal: later(),
  pnpmGit: later(),
};

beforeAll(async () => {
  const file = await outside.pack();
  const { address, commit } = await outside.publish();
  const allowed = `ferrite-server@${address}#${commit}`;
  const denied = "--allow-build=!msgpackr-extract";
  // This installation runs alone, so that pnpm's first message is its refusal to build, and not a notice about another process's
  // lock.
  const refused = await outside.refusal(outside.folder("pnpm-refused"), "pnpm", "add", address);
  installed.npmFile.begin(() => install("npm-file", ["npm", "install", file]));
  installed.pnpmFile.begin(() => install("pnpm-file", ["pnpm", "add", denied, file]));
  installed.npmGit.begin(() => install("npm-git", ["npm", "install", address]));
  installed.npmGlobal.begin(async () => {
    // The second installation replaces the first, as an upgrade does.
    const prefix = outside.folder("npm-global");
    for (const source of [file, address]) {
      const words = ["install", "--global", "--prefix", prefix, source];
      const { stderr } = await outside.run(prefix, "npm", ...words);
      expect(stderr).not.toContain("TAR_ENTRY_ERROR");
    }
    return prefix;
  });
  installed.pnpmGit.begin(async () => {
    expect(refused).toContain(allowed);
    return await install("pnpm-git", ["pnpm", "add", denied, `--allow-build=${allowed}`, address]);
  });
});
afterAll(async () => {
  // Settle every promise, because no installation has begun if the package could not be built.
  for (const one of Object.values(installed)) one.begin(() => Promise.resolve(""));
  await Promise.allSettled(Object.values(installed).map(({ folder }) => folder));
  outside.remove();
});

/** Returns a promise of an installation's folder, and a function `begin` that starts the installation and so settles the promise. */
function later(): { readonly folder: Promise<string>; begin(work: () => Promise<string>): void } {
  const { promise, resolve } = Promise.withResolvers<string>();
  // Avoids an unhandled rejection. The test that awaits the folder gets the error.
  promise.catch(() => undefined);
  return { folder: promise, begin: (work) => resolve(work()) };
}

async function install(name: string, [manager = "", ...words]: string[]): Promise<string> {
  const folder = outside.folder(name);
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  await outside.run(folder, manager, ...words);
  return folder;
}

/** Writes a key through each node, and reads each key through each node. */
const PROGRAM = `
import { connect } from "node:net";
import { startCluster } from "ferrite-server";

const ask = (node, line) => new Promise((resolve, reject) => {
  const socket = connect(node.port, node.host, () => socket.write(line + "\\r\\n"));
  socket.once("data", (data) => resolve(String(data).trim()) ?? socket.end());
  socket.once("error", reject);
});
const cluster = await startCluster();
for (const node of cluster.nodes) console.log(await ask(node, "SET " + node.name + " x"));
for (const node of cluster.nodes) console.log(await ask(node, "EXISTS node1 node2 node3"));
await cluster.stop();
`;

async function expectItWorks(folder: string): Promise<void> {
  writeFileSync(join(folder, "program.mjs"), PROGRAM);
  const { stdout, stderr } = await outside.run(folder, process.execPath, "program.mjs");
  expect({ stdout, stderr }).toEqual({ stdout: "+OK\n+OK\n+OK\n:3\n:3\n:3\n", stderr: "" });
  expect((await outside.run(folder, "npx", "ferrite", "--version")).stdout).toMatch(/^\d+\.\d+/);
  await expectAwsSdk(join(folder, "node_modules/.bin/ferrite"));
}

function startWords({ base, http }: Ports): readonly string[] {
  return ["start", "--port", `${base}`, "--http-port", `${http[0]}`];
}

describe("the package", () => {
  test("works when installed by npm from a file", async () => {
    await expectItWorks(await installed.npmFile.folder);
  });

  test("works when installed by pnpm from a file", async () => {
    await expectItWorks(await installed.pnpmFile.folder);
  });

  test("includes `ferrite dev`, whose three nodes replicate keys, gossip, run a full-text search and serve the web console", async () => {
    const folder = await installed.npmFile.folder;
    const ports = await freeClusterPorts(3);
    const ferrite = await LaunchedFerrite.start({
      program: join(folder, "node_modules/.bin/ferrite"),
      folder,
      words: devWords(ports),
      httpPorts: ports.http,
    });
    try {
      const clients = await Promise.all(ports.clients.map((port) => RespClient.connect(port)));
      for (const [at, client] of clients.entries()) {
        expect(await client.call("SET", `key${at}`, "x")).toBe("OK");
      }
      for (const client of clients) {
        expect(await client.call("EXISTS", "key0", "key1", "key2")).toBe(3);
        await until("the node has two gossip neighbours", async () => {
          const fields = (await client.call("FERRITE.GOSSIP")) as unknown[];
          return fields[fields.indexOf("neighbours") + 1] === 2;
        });
      }
      // A search for "runs" finds "running" only if the package includes the stemmer, which is loaded from a separate file.
      await clients[0].call("HSET", "doc", "text", "running");
      await until(
        "indexes exist",
        async () => (await clients[0].call("FT.CREATE", "i", "SCHEMA", "text", "TEXT")) === "OK",
      );
      expect(await clients[0].call("FT.SEARCH", "i", "runs", "NOCONTENT")).toEqual([1, "doc"]);
      for (const client of clients) client.close();
      const script = await fetch(`http://127.0.0.1:${ports.http[0]}/console/main.js`);
      expect([script.status, await script.text()]).toEqual([
        200,
        expect.stringContaining("licenses.txt"),
      ]);
    } finally {
      await ferrite.end("SIGTERM");
    }
  });

  test("names the required version when it is started on Node.js 20", async () => {
    const folder = await installed.npmFile.folder;
    const node = await outside.node("20.20.2");
    expect(await outside.refusal(folder, node, "node_modules/.bin/ferrite", "start")).toMatch(
      /^ferrite: this is Node\.js 20\.20\.2; Ferrite needs 26 or newer\.\nInstall it .*\n$/,
    );
  });

  test.each([
    ["SIGTERM", "start", "sh"],
    ["SIGKILL", "start", "sh"],
    ["SIGTERM", "dev", "sh"],
    ["SIGKILL", "dev", "sh"],
    // Unlike Debian's sh, bash replaces itself with the command.
    ["SIGKILL", "start", "bash"],
  ] as const)("stops when %s kills `npx ferrite %s` in %s", async (signal, command, shell) => {
    const ports = await freeClusterPorts(command === "dev" ? 3 : 1);
    const npx = ["--prefix", await installed.npmFile.folder, "--script-shell", shell, "--offline"];
    const launcher = await LaunchedFerrite.start({
      program: scriptOf("npx"),
      folder: outside.folder(`${signal}-${command}-${shell}`),
      words: [...npx, "ferrite", ...(command === "dev" ? devWords(ports) : startWords(ports))],
      httpPorts: ports.http,
    });
    await expectEndsWithLauncher(launcher, signal, ports.clients);
  });

  test("runs the manual's TypeScript and JavaScript examples, and its types let the TypeScript examples compile", async () => {
    const folder = await installed.npmFile.folder;
    linkDependencies(folder);
    const tested = writeExample(folder, "Tests with Vitest", "vitest.test");
    const run = await outside.run(folder, process.execPath, VITEST, "run", ...tested);
    expect(run.stdout).toMatch(/Tests +4 passed/);
    const plain = writeExample(folder, "Tests with node:test", "node");
    const { stdout } = await outside.run(folder, process.execPath, "--test", ...plain);
    expect(stdout).toMatch(/pass 2\n[^]*fail 0\n/);
    const sharded = writeExample(folder, "Shards", "shards");
    await outside.run(folder, process.execPath, sharded[0]);
    const kept = writeExample(folder, "startNode", "store");
    for (const program of kept) {
      const store = await outside.run(folder, process.execPath, program);
      expect(store.stdout).toBe("redis://:secret@127.0.0.1:7010\n");
    }
    const strict = ["--noEmit", "--strict", "--module", "nodenext", "--target", "es2024"];
    const typed = [tested[0], plain[0], sharded[0], kept[0]];
    await outside.run(folder, process.execPath, COMPILER, ...strict, "--types", "node", ...typed);
  });

  test("works when built by npm from a git URL", async () => {
    await expectItWorks(await installed.npmGit.folder);
  });

  test("works when built by `npm install --global` from a git URL, and runs a node in the process that was started", async () => {
    const prefix = await installed.npmGlobal.folder;
    expect(lstatSync(join(prefix, "lib/node_modules/ferrite-server")).isDirectory()).toBe(true);
    // This fails if a dependency is missing.
    await outside.run(prefix, "npm", "ls", "--global", "--prefix", prefix, "--all");
    const program = join(prefix, "bin/ferrite");
    await expectAwsSdk(program);
    const ports = await freeClusterPorts(1);
    const words = startWords(ports);
    const node = await LaunchedFerrite.start({
      program,
      folder: prefix,
      words,
      httpPorts: ports.http,
    });
    onTestFinished(() => node.end("SIGTERM"));
    // The watchdog of systemd accepts notifications only for that process.
    expect(await processIdOfNode(ports.base)).toBe(node.pid);
  });

  test("works when built by pnpm from a git URL, with the --allow-build value from pnpm's error message", async () => {
    await expectItWorks(await installed.pnpmGit.folder);
  });
});
