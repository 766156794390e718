import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { readManifest } from "../package/manifest.ts";
import { progress, runQuietly } from "./child.ts";
import { isProgramNew, makeProgram } from "./program.ts";

/** The repository's root folder. */
export const root: string = join(import.meta.dirname, "../..");
const TOOLCHAIN = join(root, "toolchain");
const PNPM = join(TOOLCHAIN, "node_modules/pnpm");

/**
 * By default, npm and pnpm retry an unreachable registry for minutes. These settings shorten only the waits between
 * attempts, so a slow registry still works.
 */
const RETRY_SETTINGS = {
  npm_config_fetch_retries: "2",
  npm_config_fetch_retry_mintimeout: "1000",
  npm_config_fetch_retry_maxtimeout: "4000",
};

/**
 * Installs pnpm and the locked packages, and builds `ferrite`. Each step is skipped if it is up to date, so a
 * ready checkout takes well under a second and needs no network.
 */
export async function prepare(): Promise<void> {
  await installPnpm();
  await installPackages();
  if (!isProgramNew(root)) await makeProgram(root);
}

async function installPnpm(): Promise<void> {
  const version = readManifest(TOOLCHAIN).dependencies?.["pnpm"];
  if (existsSync(join(PNPM, "package.json")) && readManifest(PNPM).version === version) return;
  const what = `installing pnpm ${version}`;
  progress(`${what} (once, from the npm registry)`);
  const args = ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  // `npm start` exports its own package's folder, which npm would otherwise install into.
  const env = { ...process.env, ...RETRY_SETTINGS, npm_config_local_prefix: TOOLCHAIN };
  await runQuietly("npm", args, { cwd: TOOLCHAIN, env, what });
}

/** Installs the packages in the lockfile, unless nothing has changed since the last install. */
async function installPackages(): Promise<void> {
  const stampFile = join(root, "node_modules", ".ferrite-installed");
  const wanted = fingerprint();
  if (existsSync(stampFile) && readFileSync(stampFile, "utf8") === wanted) {
    return;
  }
  const what = "installing packages from the lockfile";
  progress(what);
  // CI mode stops pnpm from prompting.
  const env = { ...process.env, ...RETRY_SETTINGS, CI: "true" };
  const args = [join(PNPM, "bin/pnpm.mjs"), "install", "--frozen-lockfile", "--prefer-offline"];
  await runQuietly(process.execPath, [...args, "--reporter=append-only", "--loglevel=warn"], {
    cwd: root,
    env,
    what,
  });
  writeFileSync(stampFile, wanted);
}

/** Returns a fingerprint that changes whenever an install could give a different result. */
function fingerprint(): string {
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

/** Compiles the packages. The compiler's own up-to-date check takes about 0.2 s, so no stamp file is needed. */
export async function build(): Promise<void> {
  const compiled = existsSync(join(root, "packages/cli/dist/bin.js"));
  if (!compiled) {
    progress("compiling");
  }
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  const args = [compiler, "-b", "packages/cli"];
  await runQuietly(process.execPath, args, { cwd: root, what: "compiling" });
}
