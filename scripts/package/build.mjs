// @ts-check
/**
 * The package's `prepare` and `prepack` script, which compiles and fills `dist/`. For an install from git, npm runs it
 * on the user's Node.js, without pnpm and with only the root's dependencies.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { assemble } from "./assemble.mjs";
import { checkDependencies, readManifest } from "./manifest.mjs";

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/** Links our packages by name, as pnpm does in a workspace and npm does not. */
function linkPackages() {
  if (existsSync(join(root, "packages/cli/node_modules"))) return;
  const links = join(root, "node_modules/@ferrite");
  mkdirSync(links, { recursive: true });
  for (const name of readdirSync(join(root, "packages"))) {
    const link = join(links, name);
    if (!existsSync(link)) symlinkSync(join(root, "packages", name), link, "junction");
  }
}

linkPackages();
const compiler = join(root, "node_modules/typescript/bin/tsc");
const compiled = spawnSync(process.execPath, [compiler, "-b", "packages/cli"], {
  cwd: root,
  stdio: "inherit",
});
if (compiled.status !== 0) process.exit(1);
const manifest = readManifest(root);
const dependencies = await assemble(root);
const problems = checkDependencies(root, manifest, dependencies);
for (const problem of problems) console.error(`package.json: ${problem}`);
if (problems.length > 0) process.exit(1);
console.log(`${manifest.name} ${manifest.version} is in dist`);
