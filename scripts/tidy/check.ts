import { readFileSync } from "node:fs";
import { join } from "node:path";

import { listFiles } from "../source-files.ts";
import { longFiles, tidyRules } from "./rules.ts";

export interface TidyReport {
  readonly problems: readonly string[];
  readonly fileCount: number;
}

const LIST = "scripts/tidy/rules.ts";

/** Runs every repository rule on every file below `root`, except generated and downloaded files. */
export function checkTidiness(root: string): TidyReport {
  const paths = listFiles(root, ".", [""]);
  const problems: string[] = [];
  for (const path of paths) {
    const bytes = readFileSync(join(root, path));
    const file = { path, text: bytes.toString("utf8"), sizeBytes: bytes.length };
    for (const [name, rule] of Object.entries(tidyRules)) {
      problems.push(...rule(file).map((sentence) => `${path}: ${sentence} (${name})`));
    }
  }
  // The list of long files applies only to the tree that contains it.
  const listed = paths.includes(LIST) ? Object.keys(longFiles) : [];
  for (const path of listed) {
    if (!paths.includes(path)) {
      problems.push(`${path}: is on the list of long files and does not exist`);
    }
  }
  return { problems, fileCount: paths.length };
}
