/** The minimum Node.js version, as in `engines` of package.json. */
const MAJOR_MIN = 26;

/**
 * Returns null if `version` ("26.15.1") is supported, and otherwise a sentence without a full stop, to which the caller
 * adds advice.
 */
export function releaseProblem(version: string): string | null {
  if (Number.parseInt(version, 10) >= MAJOR_MIN) return null;
  return `this is Node.js ${version}; ${MAJOR_MIN} or newer is needed`;
}
