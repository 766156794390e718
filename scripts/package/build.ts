/**
 * The package's `prepare` and `prepack` script, which compiles and fills `dist/`. For an install from git, npm runs it
 * without pnpm and with only the root's dependencies.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, realpathSync, symlinkSync, unlinkSync } from "node:fs";
import { join } from "node:path";

import { assemble } from "./assemble.ts";
import { checkDependencies, readManifest } from "./manifest.ts";

const root = join(import.meta.dirname, "../..");
const compiler = join(root, "node_modules/typescript/bin/tsc");

/** Links our packages by name, as pnpm does in a workspace and npm does not. */
function linkPackages(): void {
  if (existsSync(join(root, "packages/cli/node_modules"))) return;
  const links = join(root, "node_modules/@ferrite");
  mkdirSync(links, { recursive: true });
  for (const name of readdirSync(join(root, "packages"))) {
    const link = join(links, name);
    if (!existsSync(link)) symlinkSync(join(root, "packages", name), link, "junction");
  }
}

function run(command: string, ...args: readonly string[]): void {
  const { error, status } = spawnSync(command, args, { cwd: root, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(1);
}

/**
 * To install a clone's dependencies, npm 11 runs a second `npm install` in it, which inherits `--global`. That one installs nothing, and
 * replaces the package's global folder with a link to the temporary clone. DESIGN.md has the details.
 */
function repairGlobalInstall(): void {
  const prefix = process.env["npm_config_global_prefix"] ?? "";
  const folder = join(prefix, "lib/node_modules", readManifest(root).name);
  if (existsSync(folder) && realpathSync(folder) === root) {
    unlinkSync(folder);
    mkdirSync(folder);
  }
  const local = ["--global=false", "--location=project", `--prefix=${root}`];
  run("npm", "install", ...local, "--ignore-scripts", "--include=dev", "--no-save", "--no-audit");
}

const isCloneOfNpm = process.env["_PACOTE_NO_PREPARE_"] !== undefined;
if (isCloneOfNpm && !existsSync(compiler)) {
  repairGlobalInstall();
  // npm runs this script again before it packs the clone.
  process.exit(0);
}
linkPackages();
run(process.execPath, compiler, "-b", "packages/cli");
const manifest = readManifest(root);
const dependencies = await assemble(root);
const problems = checkDependencies(root, manifest, dependencies);
for (const problem of problems) console.error(`package.json: ${problem}`);
if (problems.length > 0) process.exit(1);
console.log(`${manifest.name} ${manifest.version} is in dist`);
