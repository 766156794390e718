// @ts-check
/** Installs the pinned Node.js and pnpm, for a checkout and for the installed package. */
import { existsSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

import { progress, runQuietly, SetupError } from "./child.mjs";
import {
  installedTool,
  isUsableRelease,
  packagedNodeName,
  toolchainVersions,
} from "./node-release.mjs";

/**
 * By default, npm and pnpm retry an unreachable registry for minutes. These settings shorten only the waits between
 * attempts, so a slow registry still works.
 */
export const RETRY_SETTINGS = {
  npm_config_fetch_retries: "2",
  npm_config_fetch_retry_mintimeout: "1000",
  npm_config_fetch_retry_maxtimeout: "4000",
};

/**
 * @typedef {object} Toolchain
 * @property {string} node path of the Node.js binary to use
 * @property {string} pnpm path of pnpm's JavaScript
 * @property {NodeJS.ProcessEnv} env environment in which `node` means that binary
 */

/**
 * @param {string} root the folder that contains `toolchain/`
 * @returns {Promise<Toolchain>}
 */
export async function bringToolchain(root) {
  const { nodeVersion, pnpmVersion } = toolchainVersions(root);
  const ownNodeServes = isUsableRelease(process.versions.node);
  const packageName = packagedNodeName(root);
  if (!ownNodeServes && packageName === null) {
    throw new SetupError(
      `Ferrite needs Node.js 26 or newer; this is ${process.versions.node}, ` +
        `and there is no packaged Node.js for ${process.platform}-${process.arch}. ` +
        `Please install Node.js ${nodeVersion} and run this again.`,
    );
  }
  const find = () => ({
    node: ownNodeServes
      ? process.execPath
      : installedTool(root, /** @type {string} */ (packageName), nodeVersion, "bin/node"),
    pnpm: installedTool(root, "pnpm", pnpmVersion, "bin/pnpm.mjs"),
  });
  let found = find();
  if (found.node === null || found.pnpm === null) {
    await installToolchain(root);
    found = find();
  }
  if (found.node === null || found.pnpm === null) {
    throw new SetupError("npm ci succeeded, but toolchain/node_modules is incomplete.");
  }
  const path = `${dirname(found.node)}${delimiter}${process.env["PATH"] ?? ""}`;
  return { node: found.node, pnpm: found.pnpm, env: { ...process.env, PATH: path } };
}

/**
 * Installs Node.js even if the machine's own version is usable, because npm cannot omit it without omitting pnpm's binary.
 * @param {string} root
 * @returns {Promise<void>}
 */
async function installToolchain(root) {
  const { nodeVersion, pnpmVersion } = toolchainVersions(root);
  const what = `installing Node.js ${nodeVersion} and pnpm ${pnpmVersion}`;
  progress(`${what} (once, from the npm registry)`);
  const args = ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  const npm = findNpm();
  const folder = join(root, "toolchain");
  // `npm start` exports its own package's folder, which npm would otherwise install into.
  const env = { ...process.env, ...RETRY_SETTINGS, npm_config_local_prefix: folder };
  await runQuietly(npm.command, [...npm.args, ...args], { cwd: folder, env, what });
}

/**
 * Prefers npm's JavaScript entry point, because a shell shim would swallow signals.
 * @returns {{ command: string, args: string[] }}
 */
function findNpm() {
  const beside = join(dirname(dirname(process.execPath)), "lib/node_modules/npm/bin/npm-cli.js");
  const candidates = [process.env["npm_execpath"] ?? "", beside];
  const script = candidates.find((path) => path.endsWith("npm-cli.js") && existsSync(path));
  return script === undefined
    ? { command: "npm", args: [] }
    : { command: process.execPath, args: [script] };
}
