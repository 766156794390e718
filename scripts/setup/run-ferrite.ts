/** Installs and builds anything missing, and then replaces this process with the checkout's `ferrite`. */
import { stopWithNpm } from "../../packages/cli/src/npm-parent.ts";
import { exitOnSetupError } from "./child.ts";
import { prepare, root } from "./prepare.ts";
import { programPath } from "./program.ts";

stopWithNpm();
await prepare().catch(exitOnSetupError);
// Relative paths in the arguments refer to the user's working directory.
process.chdir(process.env["INIT_CWD"] ?? ".");
process.execve?.(process.execPath, [process.execPath, programPath(root), ...process.argv.slice(2)]);
