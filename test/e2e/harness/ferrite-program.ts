import { root } from "../../../scripts/setup/prepare.ts";
import { isProgramNew, makeProgram, programPath } from "../../../scripts/setup/program.ts";

/** Returns this checkout's program, and rebuilds it first if a source has changed. */
export async function ferriteProgram(): Promise<string> {
  if (!isProgramNew(root)) await makeProgram(root);
  return programPath(root);
}
