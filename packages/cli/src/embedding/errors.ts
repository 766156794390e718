import { releaseProblem } from "../node-release.ts";
/** What embedding can fail with, besides the errors of the nodes themselves. */
export type EmbeddingErrorCode =
  /** The options do not make sense. */
  | "badArgument"
  /** This Node.js is too old. */
  | "oldNode"
  /** The nodes run, and do not serve clients in time. */
  | "notServing";

export class EmbeddingError extends Error {
  readonly code: EmbeddingErrorCode;

  constructor(code: EmbeddingErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "EmbeddingError";
    this.code = code;
  }
}

/**
 * What can be wrong with a call before anything is started.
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
