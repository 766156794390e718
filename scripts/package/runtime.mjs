// @ts-check
/** Runs the installed program on a downloaded Node.js when the user's own is too old. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { progress, runInForeground } from "../setup/child.mjs";
import { toolchainVersions } from "../setup/node-release.mjs";
import { bringToolchain } from "../setup/toolchain.mjs";

const PACKAGE = fileURLToPath(new URL("../..", import.meta.url));

try {
  const { node, env } = await bringToolchain(await cachedToolchain());
  process.exitCode = await runInForeground(node, process.argv.slice(1), {
    cwd: process.cwd(),
    env,
  });
} catch (error) {
  progress(/** @type {Error} */ (error).message);
  progress("Node.js 26 or newer runs Ferrite without a download.");
  process.exitCode = 1;
}

/**
 * The toolchain is kept in the user's cache, because the package's folder may be read-only. It is installed under a temporary
 * name, so that neither an interrupted download nor a concurrent one leaves a partial copy in use.
 * @returns {Promise<string>}
 */
async function cachedToolchain() {
  const cache = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "ferrite");
  const folder = join(cache, `node-${toolchainVersions(PACKAGE).nodeVersion}-${process.arch}`);
  if (existsSync(folder)) return folder;
  progress(`Node.js ${process.versions.node} is too old; a newer one will be kept in ${folder}`);
  mkdirSync(cache, { recursive: true, mode: 0o700 });
  const temporary = mkdtempSync(join(cache, "download-"));
  try {
    mkdirSync(join(temporary, "toolchain"));
    for (const file of ["toolchain/package.json", "toolchain/package-lock.json"]) {
      copyFileSync(join(PACKAGE, file), join(temporary, file));
    }
    await bringToolchain(temporary);
    renameSync(temporary, folder);
  } catch (error) {
    // Another process may have finished first.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
  return folder;
}
