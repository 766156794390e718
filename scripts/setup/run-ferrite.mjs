// @ts-check
import { progress, runInForeground, SetupError } from "./child.mjs";
import { prepare, root } from "./prepare.mjs";
import { programPath } from "./program.mjs";

/**
 * Brings what is missing and runs `ferrite` on the Node.js that the project is tested with.
 * @param {readonly string[]} args
 */
export async function runFerrite(args) {
  try {
    const toolchain = await prepare();
    process.exitCode = await runInForeground(toolchain.node, [programPath(root), ...args], {
      // Relative paths in the arguments (`--data-dir D`) mean the folder the person stands in.
      cwd: process.env["INIT_CWD"] ?? process.cwd(),
      env: toolchain.env,
    });
  } catch (error) {
    if (!(error instanceof SetupError)) {
      throw error;
    }
    progress(error.message);
    process.exitCode = 1;
  }
}
