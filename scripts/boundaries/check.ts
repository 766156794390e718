import { existsSync, readFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { dirname, join, posix } from "node:path";

import { listFiles } from "../source-files.ts";
import { findCircles, type FileImport } from "./circles.ts";
import { findImports, type ImportStatement } from "./imports.ts";
import {
  folderRules,
  groups,
  modules,
  NODE_SOURCE,
  packageRules,
  type Builtins,
  type FolderRule,
  type Layers,
  type PackageRule,
} from "./rules.ts";

export interface BoundaryReport {
  readonly problems: readonly string[];
  readonly fileCount: number;
  readonly importCount: number;
}

const OURS = "@ferrite/";
const builtinNames = new Set(builtinModules);

/** Checks every source file of the packages below `root` against the import order. */
export function checkBoundaries(root: string): BoundaryReport {
  const problems: string[] = [];
  let fileCount = 0;
  let importCount = 0;
  for (const [name, rule] of Object.entries(packageRules)) {
    const files = listFiles(root, `${rule.folder}/src`, [".ts", ".tsx", ".mts"]);
    if (files.length === 0) {
      problems.push(`${rule.folder}/src: no source file was found, so nothing was checked`);
      continue;
    }
    const declared = declaredDependencies(root, rule.folder);
    problems.push(...checkManifest(rule, declared));
    const inside: FileImport[] = [];
    for (const file of files) {
      const imports = findImports(readFileSync(join(root, file), "utf8"));
      fileCount += 1;
      importCount += imports.length;
      for (const statement of imports) {
        const reason = explain(name, rule, declared, file, statement);
        if (reason !== null) {
          problems.push(`${file}:${statement.line}: ${statement.specifier}: ${reason}`);
        } else if (statement.specifier.startsWith(".")) {
          inside.push({ from: file, to: posix.join(dirname(file), statement.specifier) });
        }
      }
    }
    problems.push(...findCircles(inside));
  }
  problems.push(...emptyFolders(root));
  return { problems, fileCount, importCount };
}

/** Returns the reason why this import is not allowed, or null if it is allowed. */
function explain(
  packageName: string,
  rule: PackageRule,
  declared: ReadonlySet<string>,
  file: string,
  statement: ImportStatement,
): string | null {
  const { specifier } = statement;
  const limits = folderRules.find((candidate) => file.startsWith(`${candidate.folder}/`));
  if (specifier.startsWith(".")) {
    return explainRelative(rule, limits, file, statement);
  }
  if (isBuiltin(specifier)) {
    return explainBuiltin(limits?.builtins ?? rule.builtins, specifier);
  }
  const target = packageOf(specifier);
  if (!declared.has(target)) {
    return `not declared in ${rule.folder}/package.json`;
  }
  if (target.startsWith(OURS)) {
    return explainOurs(packageName, rule, limits, target.slice(OURS.length), statement);
  }
  return limits === undefined || limits.registry.includes(target)
    ? null
    : `${limits.folder} imports no package from the registry`;
}

function explainRelative(
  rule: PackageRule,
  limits: FolderRule | undefined,
  file: string,
  statement: ImportStatement,
): string | null {
  const target = posix.join(dirname(file), statement.specifier);
  if (!target.startsWith(`${rule.folder}/src/`)) {
    return `leaves ${rule.folder}/src; other packages are imported by name, tests never`;
  }
  if (limits === undefined || target.startsWith(`${limits.folder}/`)) {
    return explainLayers(file, target);
  }
  const path = posix.relative(dirname(limits.folder), target);
  const allowed = [...limits.values, ...(statement.typeOnly ? limits.types : [])];
  const kind = statement.typeOnly ? "types" : "code";
  return allowed.some((each) => `${path}/`.startsWith(`${each}/`))
    ? explainLayers(file, target)
    : `${limits.folder} may not import ${kind} of ${path}`;
}

/** Imports must go to a lower layer, both between groups and between the modules of a group. */
function explainLayers(file: string, target: string): string | null {
  if (!file.startsWith(`${NODE_SOURCE}/`)) {
    return null;
  }
  const [from, to] = [file, target].map((path) => posix.relative(NODE_SOURCE, path).split("/"));
  if (from[0] !== to[0]) {
    return explainOrder(groups, from[0], to[0]);
  }
  const layers = modules[from[0]];
  return layers === undefined || from[1] === to[1] ? null : explainOrder(layers, from[1], to[1]);
}

function explainOrder(layers: Layers, from: string, to: string): string | null {
  const [above, below] = [from, to].map((name) => layers.findIndex((each) => each.includes(name)));
  if (above === -1 || below === -1) {
    return `${above === -1 ? from : to} is in no layer of scripts/boundaries/rules.ts`;
  }
  return above < below ? null : `${to} is not below ${from}`;
}

function explainBuiltin(allowed: Builtins, specifier: string): string | null {
  if (!specifier.startsWith("node:")) {
    return "Node's own modules are written with node: in front";
  }
  return allowed === "any" || allowed.includes(specifier)
    ? null
    : "this folder is pure: no input, output, clock or timers";
}

function explainOurs(
  packageName: string,
  rule: PackageRule,
  limits: FolderRule | undefined,
  target: string,
  statement: ImportStatement,
): string | null {
  // A package's entry points are its `exports`. The compiler rejects an import of anything else.
  if (limits !== undefined && !limits.packages.includes(target)) {
    return `${limits.folder} may not import ${target}`;
  }
  if (rule.values.includes(target)) {
    return null;
  }
  if (rule.types.includes(target)) {
    return statement.typeOnly ? null : `${packageName} may import only types of ${target}`;
  }
  return `${packageName} may not import ${target}`;
}

function checkManifest(rule: PackageRule, declared: ReadonlySet<string>): string[] {
  return [...declared]
    .filter((name) => name.startsWith(OURS))
    .map((name) => name.slice(OURS.length))
    .filter((name) => !rule.values.includes(name) && !rule.types.includes(name))
    .map((name) => `${rule.folder}/package.json: may not depend on ${name}`);
}

/**
 * Reports the rules whose folder has no source files, because the rule of a renamed folder would silently stop
 * applying.
 */
function emptyFolders(root: string): string[] {
  return folderRules
    .filter((limits) => listFiles(root, limits.folder, [".ts"]).length === 0)
    .map((limits) => `${limits.folder}: no source file was found, so nothing was checked`);
}

function declaredDependencies(root: string, folder: string): ReadonlySet<string> {
  const path = join(root, folder, "package.json");
  if (!existsSync(path)) {
    return new Set();
  }
  const manifest: { dependencies?: Record<string, string> } = JSON.parse(
    readFileSync(path, "utf8"),
  );
  return new Set(Object.keys(manifest.dependencies ?? {}));
}

function packageOf(specifier: string): string {
  const parts = specifier.split("/");
  return specifier.startsWith("@") ? parts.slice(0, 2).join("/") : parts[0];
}

function isBuiltin(specifier: string): boolean {
  return specifier.startsWith("node:") || builtinNames.has(specifier);
}
