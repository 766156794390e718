/** The minimum Node.js version: the first that loads ES modules as the dependencies require. */
const MAJOR_MIN = 22;
const MINOR_MIN = 12;

/**
 * Returns null if `version` ("22.23.3") is supported, and otherwise a sentence without a full stop, to which the caller
 * adds advice.
 */
export function releaseProblem(version: string): string | null {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const isNewEnough = major > MAJOR_MIN || (major === MAJOR_MIN && minor >= MINOR_MIN);
  return isNewEnough
    ? null
    : `this is Node.js ${version}; ${MAJOR_MIN}.${MINOR_MIN} or newer is needed`;
}
