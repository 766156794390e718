import { releaseProblem } from "../node-release.ts";
/** The errors of the embedding API itself, and the validation of its calls. */
export type EmbeddingErrorCode =
  /** The options are invalid. */
  | "badArgument"
  /** This Node.js is too old. */
  | "oldNode"
  /** The nodes did not serve clients in time. */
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
 * Checks the Node.js version and rejects unknown options. JavaScript callers have no compiler to catch a setting passed
 * as an option, and an ignored password would leave a node open.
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
