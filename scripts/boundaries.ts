// Checks the import rules of the packages. `--root DIR` checks another tree, for the tests of this check.
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { checkBoundaries } from "./boundaries/check.ts";
import {
  folderRules,
  groups,
  modules,
  NODE_SOURCE,
  packageRules,
  type Builtins,
} from "./boundaries/rules.ts";

const { values } = parseArgs({ options: { root: { type: "string" } } });
const root = values.root ?? dirname(dirname(fileURLToPath(import.meta.url)));

function printRules(): void {
  const builtins = (allowed: Builtins): string =>
    allowed === "any" ? "Node" : allowed.join(", ") || "nothing of Node";
  for (const [name, rule] of Object.entries(packageRules)) {
    const types = rule.types.map((type) => `${type} (types)`);
    const ours = [...rule.values, ...types].join(", ") || "none of ours";
    console.log(`  ${name.padEnd(8)} may import ${ours}; ${builtins(rule.builtins)}`);
  }
  for (const rule of folderRules) {
    const types = rule.types.map((type) => `${type} (types)`);
    const allowed = [...rule.values, ...types, ...rule.packages].join(", ") || "itself only";
    console.log(`  ${rule.folder} may import ${allowed}; ${builtins(rule.builtins)}`);
  }
  console.log(`  ${NODE_SOURCE}, from the top layer down:`);
  for (const names of groups) {
    const inside = (modules[names[0]] ?? []).map((layer) => layer.join(", ")).join(" > ");
    console.log(`    ${names.join(", ").padEnd(12)} ${inside}`.trimEnd());
  }
}

printRules();
const report = checkBoundaries(root);
for (const problem of report.problems) {
  console.error(problem);
}
console.log(
  `boundaries: ${report.importCount} imports in ${report.fileCount} files, ` +
    `${report.problems.length} not allowed`,
);
if (report.problems.length > 0 || report.fileCount === 0) {
  process.exitCode = 1;
}
