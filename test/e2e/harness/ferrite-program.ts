import { root } from "../../../scripts/setup/prepare.mjs";
import { isProgramNew, makeProgram, programPath } from "../../../scripts/setup/program.mjs";

/** Returns this checkout's program, and rebuilds it first if a source has changed. */
export async function ferriteProgram(): Promise<string> {
  if (!isProgramNew(root)) await makeProgram(root);
  return programPath(root);
}
