/** Verifies the files of one node's audit log, from the first record to the last, in constant memory. Needs no node. */
import {
  ChainCheck,
  type ChainCheckOptions,
  type Problem,
  type VerificationReport,
} from "./chain-check.ts";
import { linesOf } from "./audit-files.ts";

export interface VerifyOptions extends ChainCheckOptions {
  /** In the order of their records. */
  readonly files: readonly string[];
}

/** @throws the system's error when a file cannot be read */
export async function verifyAuditLog(options: VerifyOptions): Promise<VerificationReport> {
  const check = new ChainCheck(options);
  const problem = (await firstProblem(options.files, check)) ?? check.finish();
  const { records, nodeId, firstSequence, last, notices } = check;
  const files = options.files.length;
  return { problem, files, records, nodeId, firstSequence, last, anchor: options.anchor, notices };
}

async function firstProblem(files: readonly string[], check: ChainCheck): Promise<Problem | null> {
  for (const [at, file] of files.entries()) {
    for await (const line of linesOf(file)) {
      if (!line.isComplete && at === files.length - 1) {
        // A running node may still be writing this record. A node that crashed truncates it at the next startup.
        check.notices.push(`${file}:${line.number}: an unfinished record, not verified`);
        continue;
      }
      const problem = check.add(line);
      if (problem !== null) return problem;
    }
  }
  return null;
}
