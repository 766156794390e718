/** Builds a released version from this repository's history. The build is cached for all checkouts on the machine. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../../..");
const TOOLCHAIN = "toolchain/node_modules";
/** The build installs dependencies from the registry or the package manager's cache. */
const BUILD_TIMEOUT_MS = 240_000;
const ARCHIVE_BYTES_MAX = 256 * 1024 ** 2;

/** The commit of release 0.4.0. */
export const LATEST_RELEASE = "fcab50c";

/** The feature level of each release by its commit, oldest first. */
export const RELEASE_LEVELS: Readonly<Record<string, number>> = {
  "9a2ab65": 1,
  "3a89860": 9,
  "1e3d5e2": 10,
  efd6799: 11,
  [LATEST_RELEASE]: 12,
};

/** The JavaScript file that is `ferrite` of that commit. */
export function releasedProgram(commit: string): string {
  const cache = process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache");
  const releases = join(cache, "ferrite/releases");
  const folder = join(releases, `${commit}-node${process.versions.node}`);
  const built = builtProgram(folder);
  if (built !== null) return built;
  mkdirSync(releases, { recursive: true });
  const building = mkdtempSync(join(releases, "building-"));
  try {
    unpack(commit, building);
    const words = ["scripts/ferrite.mjs", "--version"];
    execFileSync(process.execPath, words, {
      cwd: building,
      timeout: BUILD_TIMEOUT_MS,
      stdio: ["ignore", "ignore", "pipe"],
      env: { ...process.env, INIT_CWD: building },
    });
    rmSync(join(building, TOOLCHAIN), { recursive: true, force: true });
    // The rename publishes only complete builds. Another run may have finished first.
    if (!existsSync(folder)) renameSync(building, folder);
  } finally {
    rmSync(building, { recursive: true, force: true });
  }
  const program = builtProgram(folder);
  if (program === null) throw new Error(`${folder} has been built, and has no program`);
  return program;
}

/** Early versions were compiled file by file, and later ones are bundled. */
function builtProgram(folder: string): string | null {
  const paths = ["packages/cli/dist/bin.js", "packages/cli/dist/program/bin.js"];
  return paths.map((path) => join(folder, path)).find((file) => existsSync(file)) ?? null;
}

function unpack(commit: string, folder: string): void {
  let archive: Buffer;
  try {
    archive = execFileSync("git", ["archive", commit], {
      cwd: ROOT,
      maxBuffer: ARCHIVE_BYTES_MAX,
      stdio: ["ignore", "pipe", "pipe"],
    });
  } catch (error) {
    const message = `commit ${commit} is not in this clone: git fetch --unshallow brings the whole history`;
    throw new Error(message, { cause: error });
  }
  execFileSync("tar", ["-x", "-C", folder], { input: archive });
}
