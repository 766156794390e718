// @ts-check
import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { progress, runQuietly } from "./child.mjs";
import { isProgramNew } from "./program.mjs";
import { bringToolchain, RETRY_SETTINGS } from "./toolchain.mjs";

/** @typedef {import("./toolchain.mjs").Toolchain} Toolchain */

/** The repository's root folder. */
export const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/**
 * Installs the toolchain and the locked packages, and builds `ferrite`. Each step is skipped if it is up to date, so a
 * ready checkout takes well under a second and needs no network.
 * @returns {Promise<Toolchain>}
 */
export async function prepare() {
  const toolchain = await bringToolchain(root);
  await installPackages(toolchain);
  if (!isProgramNew(root)) {
    const what = "building the program";
    const args = [join(root, "scripts/setup/make-program.mjs")];
    await runQuietly(toolchain.node, args, { cwd: root, env: toolchain.env, what });
  }
  return toolchain;
}

/**
 * Installs the packages in the lockfile, unless nothing has changed since the last install.
 * @param {Toolchain} toolchain
 * @returns {Promise<void>}
 */
async function installPackages(toolchain) {
  const stampFile = join(root, "node_modules", ".ferrite-installed");
  const wanted = fingerprint();
  if (existsSync(stampFile) && readFileSync(stampFile, "utf8") === wanted) {
    return;
  }
  const what = "installing packages from the lockfile";
  progress(what);
  // CI mode stops pnpm from prompting.
  const env = { ...toolchain.env, ...RETRY_SETTINGS, CI: "true" };
  const args = [toolchain.pnpm, "install", "--frozen-lockfile", "--prefer-offline"];
  await runQuietly(toolchain.node, [...args, "--reporter=append-only", "--loglevel=warn"], {
    cwd: root,
    env,
    what,
  });
  writeFileSync(stampFile, wanted);
}

/**
 * Returns a fingerprint that changes whenever an install could give a different result.
 * @returns {string}
 */
function fingerprint() {
  const packages = join(root, "packages");
  const manifests = readdirSync(packages)
    .map((name) => join(packages, name, "package.json"))
    .filter((path) => existsSync(path))
    .toSorted();
  const files = [
    "pnpm-lock.yaml",
    "pnpm-workspace.yaml",
    ".npmrc",
    "package.json",
    "test/package.json",
  ];
  const hash = createHash("sha256");
  for (const path of [...files.map((name) => join(root, name)), ...manifests]) {
    hash.update(path.slice(root.length)).update("\0").update(readFileSync(path)).update("\0");
  }
  return hash.digest("hex");
}

/**
 * Compiles the packages. The compiler's own up-to-date check takes about 0.2 s, so no stamp file is needed.
 * @param {Toolchain} toolchain
 * @returns {Promise<void>}
 */
export async function build(toolchain) {
  const compiled = existsSync(join(root, "packages/cli/dist/bin.js"));
  if (!compiled) {
    progress("compiling");
  }
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  const args = [compiler, "-b", "packages/cli"];
  await runQuietly(toolchain.node, args, { cwd: root, env: toolchain.env, what: "compiling" });
}
