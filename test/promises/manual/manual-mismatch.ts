/** Checks a command's result against its trailing comment in the manual. */
import type { Answer } from "./machine.ts";

/**
 * Returns the mismatch, or null. A comment that starts with `OK`, a number or a quoted text gives the expected output.
 * One that starts with `denied`, a Redis error code or `{"error":...}` expects a refusal. With any other comment, the
 * command must succeed.
 */
export function manualMismatch(comment: string, result: Answer): string | null {
  const output = result.output.trimEnd();
  const shown = /^(OK|\d+|"[^"]*")(?=$|[\s,;:.(])/.exec(comment)?.[1]?.replaceAll('"', "");
  if (/^denied\b/.test(comment)) {
    return result.exitCode === 0 ? `was not denied: ${output}` : null;
  }
  const error = /^(ERR|NOAUTH|NOPERM|WRONGPASS|DISTLOCK|DENIED|REFUSED|CLUSTERDOWN)\b/.exec(
    comment,
  )?.[0];
  if (error !== undefined) {
    return output.startsWith(error) ? null : `did not reply ${error}: ${output}`;
  }
  if (result.exitCode !== 0) {
    return `exited with ${result.exitCode}: ${result.errorOutput.trimEnd() || output}`;
  }
  const httpError = /^\{"error":.*?\}/.exec(comment)?.[0];
  if (httpError !== undefined) {
    return output === httpError ? null : `did not reply ${httpError}: ${output}`;
  }
  // redis-cli and curl exit with 0 even for an error reply.
  if (REDIS_ERROR.test(output) || output.startsWith('{"error":')) return `was refused: ${output}`;
  if (shown !== undefined && output !== shown) return `printed "${output}" instead of "${shown}"`;
  return null;
}

const REDIS_ERROR = /^[A-Z]{3,}[A-Z-]* \S/;
