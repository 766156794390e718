/** What can be wrong with a call before anything is started. */
import { releaseProblem } from "../node-release.ts";
import { EmbeddingError } from "./errors.ts";

/**
 * JavaScript has no compiler to notice a setting that was given as an option, and a password that is passed over leaves a
 * node open.
 * @throws EmbeddingError badArgument, oldNode
 */
export function checkCall(options: object, known: readonly string[]): void {
  const problem = releaseProblem(process.versions.node);
  if (problem !== null) throw new EmbeddingError("oldNode", `Ferrite cannot run: ${problem}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new EmbeddingError(
    "badArgument",
    `there is no option ${unknown}, only ${known.join(", ")}; configuration file settings ` +
      "belong in settings",
  );
}
