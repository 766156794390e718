// @ts-check
import { progress, runInForeground, SetupError } from "./child.mjs";
import { prepare, root } from "./prepare.mjs";
import { programPath } from "./program.mjs";

/**
 * Installs anything missing and runs `ferrite` on a supported Node.js.
 * @param {readonly string[]} args
 */
export async function runFerrite(args) {
  try {
    const toolchain = await prepare();
    process.exitCode = await runInForeground(toolchain.node, [programPath(root), ...args], {
      // Relative paths in the arguments refer to the user's working directory.
      cwd: process.env["INIT_CWD"] ?? process.cwd(),
      env: toolchain.env,
      // A shell, unlike npm, may exit and mean to leave its background jobs running.
      stopsWithParent: ["start", "ferrite"].includes(process.env["npm_lifecycle_event"] ?? ""),
    });
  } catch (error) {
    if (!(error instanceof SetupError)) {
      throw error;
    }
    progress(error.message);
    process.exitCode = 1;
  }
}
