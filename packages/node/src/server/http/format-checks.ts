import type { Check } from "../../cluster/replica/readiness.ts";

/** The list as Kubernetes' own endpoints print it. */
export function formatChecks(endpoint: string, checks: readonly Check[]): string {
  const lines = checks.map(({ name, failure, warning }) => {
    if (failure !== null) return `[-]${name} failed: ${failure}`;
    return warning === undefined ? `[+]${name} ok` : `[+]${name} ok, with a warning: ${warning}`;
  });
  const passed = checks.every(({ failure }) => failure === null);
  return [...lines, `${endpoint} check ${passed ? "passed" : "failed"}`, ""].join("\n");
}
