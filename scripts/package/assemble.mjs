// @ts-check
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";

/**
 * Assembles the package. It follows imports from the entry points and copies the compiled files to `dist/`, rewriting
 * imports of our packages to relative paths:
 *
 *     packages/node/dist/index.js   ->   dist/node/index.js
 *     from "@ferrite/storage"       ->   from "../storage/index.js"
 */

const OURS = "@ferrite/";
/** Matches imports as the compiler emits them: a one-line statement, or `import("x")` or `import.meta.resolve("x")` anywhere. */
const IMPORT =
  /(^(?:import|export) (?:[^"\n]* from )?|\bimport(?:\.meta\.resolve)?\()"([^"\n]+)"/gm;
/** Worker threads are referenced by file name. */
const WORKER = /"(\.\/[\w-]+-worker\.js)"/g;
/** Static assets are in a folder that the serving module names. */
const PAGE = /"\.\/(page)\/"/g;
const SOURCE_MAP = /^\/\/# sourceMappingURL=.*\n?/gm;

/**
 * Recreates `dist/`.
 * @param {string} root folder of the repository, compiled
 * @param {readonly string[]} doors the entry points, below `dist/`
 * @returns {{ fileCount: number, dependencies: readonly string[] }} `dependencies`: the imported third-party packages
 */
export function assemble(root, doors) {
  rmSync(join(root, "dist"), { recursive: true, force: true });
  const found = new Set(doors);
  /** @type {Set<string>} */
  const dependencies = new Set();
  // Iterating a Set also visits the items that are added meanwhile.
  for (const file of found) {
    const [owner = "", ...path] = file.split("/");
    const compiled = join(root, "packages", owner, "dist", ...path);
    const text = readFileSync(compiled, "utf8").replaceAll(SOURCE_MAP, "");
    for (const [, worker = ""] of text.matchAll(WORKER)) {
      found.add(posix.join(posix.dirname(file), worker));
    }
    for (const [, page = ""] of text.matchAll(PAGE)) {
      const folder = posix.join(posix.dirname(file), page);
      const source = join(root, "packages", owner, "src", ...path.slice(0, -1), page);
      cpSync(source, join(root, "dist", folder), { recursive: true, filter: isServed });
    }
    const rewritten = text.replaceAll(IMPORT, (statement, keyword, specifier) => {
      const target = resolve(root, file, specifier);
      if (target === null) {
        if (!specifier.startsWith("node:")) dependencies.add(packageOf(specifier));
        return statement;
      }
      found.add(target);
      return `${keyword}"${relative(file, target)}"`;
    });
    const written = join(root, "dist", file);
    mkdirSync(dirname(written), { recursive: true });
    writeFileSync(written, rewritten);
  }
  return { fileCount: found.size, dependencies: [...dependencies].toSorted() };
}

/**
 * Excludes the compiler's configuration files.
 * @param {string} path
 * @returns {boolean}
 */
export function isServed(path) {
  return !path.endsWith(".json");
}

/**
 * Resolves an import to a file of the package, or to null if it is external.
 * @param {string} root
 * @param {string} file the importing file
 * @param {string} specifier
 * @returns {string | null}
 */
function resolve(root, file, specifier) {
  const isTypes = file.endsWith(".d.ts");
  if (specifier.startsWith(".")) {
    const target = posix.join(posix.dirname(file), specifier);
    // Declarations import source names, such as `./settings.ts`.
    return isTypes ? target.replace(/(\.d)?\.[jt]s$/, ".d.ts") : target;
  }
  if (!specifier.startsWith(OURS)) return null;
  const [owner = "", ...door] = specifier.slice(OURS.length).split("/");
  const manifest = JSON.parse(readFileSync(join(root, "packages", owner, "package.json"), "utf8"));
  const { types, default: code } = manifest.exports[[".", ...door].join("/")];
  return posix.join(owner, posix.relative("dist", isTypes ? types : code));
}

/**
 * @param {string} from
 * @param {string} to
 * @returns {string} as an import names it
 */
function relative(from, to) {
  const path = posix.relative(posix.dirname(from), to).replace(/\.d\.ts$/, ".js");
  return path.startsWith(".") ? path : `./${path}`;
}

/**
 * @param {string} specifier
 * @returns {string}
 */
function packageOf(specifier) {
  return specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
}
