/**
 * Assembles the package in `dist/`. The code is a bundle of our packages. The declarations are the compiler's files that
 * the entry point reaches, in which imports of our packages are rewritten to relative paths:
 *
 *     packages/node/dist/index.d.ts   ->   dist/node/index.d.ts
 *     from "@ferrite/storage"         ->   from "../storage/index.js"
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, isAbsolute, join, posix } from "node:path";

import { writeBundle } from "../setup/program.ts";

const OURS = "@ferrite/";
/** The embedding API, below `packages/cli/src` and without an extension. */
const API = "embedding/index";
/** Matches imports as the compiler emits them: a one-line statement, or `import("x")` anywhere. */
const IMPORT = /(^(?:import|export) (?:[^"\n]* from )?|\bimport\()"([^"\n]+)"/gm;
/** Matches calls of `import.meta.resolve`, which the bundler does not count as imports. */
const RESOLVED = /\bimport\.meta\.resolve\("([^"\n]+)"/g;
const SOURCE_MAP = /^\/\/# sourceMappingURL=.*\n?/gm;

/**
 * Recreates `dist/`.
 * @returns the imported third-party packages
 */
export async function assemble(root: string): Promise<readonly string[]> {
  rmSync(join(root, "dist"), { recursive: true, force: true });
  const specifiers = [...(await bundleCode(root)), ...copyDeclarations(root)];
  const packages = specifiers.filter((name) => !name.startsWith("node:")).map(packageOf);
  return [...new Set(packages)].toSorted();
}

/** @returns the external imports */
async function bundleCode(root: string): Promise<readonly string[]> {
  const specifiers: string[] = [];
  const chunks = await writeBundle(root, join(root, "dist/cli"), {
    entries: { embedding: join(root, "packages/cli/src", `${API}.ts`) },
    sourcemap: false,
    external(specifier) {
      if (specifier.startsWith(".") || specifier.startsWith(OURS) || isAbsolute(specifier))
        return false;
      specifiers.push(specifier);
      return true;
    },
  });
  for (const { code } of chunks) {
    for (const [, specifier = ""] of code.matchAll(RESOLVED)) specifiers.push(specifier);
  }
  return specifiers;
}

/** @returns the external imports */
function copyDeclarations(root: string): readonly string[] {
  const found = new Set([`cli/${API}.d.ts`]);
  const specifiers: string[] = [];
  // Iterating a Set also visits the items that are added meanwhile.
  for (const file of found) {
    const [owner = "", ...path] = file.split("/");
    const compiled = join(root, "packages", owner, "dist", ...path);
    const text = readFileSync(compiled, "utf8").replaceAll(SOURCE_MAP, "");
    const rewritten = text.replaceAll(IMPORT, (statement, keyword, specifier) => {
      const target = resolve(root, file, specifier);
      if (target === null) {
        specifiers.push(specifier);
        return statement;
      }
      found.add(target);
      return `${keyword}"${relative(file, target)}"`;
    });
    const written = join(root, "dist", file);
    mkdirSync(dirname(written), { recursive: true });
    writeFileSync(written, rewritten);
  }
  return specifiers;
}

/**
 * Resolves an import to a file of the package, or to null if it is external.
 * @param file the importing file
 */
function resolve(root: string, file: string, specifier: string): string | null {
  if (specifier.startsWith(".")) {
    const target = posix.join(posix.dirname(file), specifier);
    // Declarations import source names, such as `./settings.ts`.
    return target.replace(/(\.d)?\.[jt]s$/, ".d.ts");
  }
  if (!specifier.startsWith(OURS)) return null;
  const [owner = "", ...door] = specifier.slice(OURS.length).split("/");
  const manifest = JSON.parse(readFileSync(join(root, "packages", owner, "package.json"), "utf8"));
  const { types } = manifest.exports[[".", ...door].join("/")];
  return posix.join(owner, posix.relative("dist", types));
}

/** @returns the relative import specifier */
function relative(from: string, to: string): string {
  const path = posix.relative(posix.dirname(from), to).replace(/\.d\.ts$/, ".js");
  return path.startsWith(".") ? path : `./${path}`;
}

function packageOf(specifier: string): string {
  return specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
}
