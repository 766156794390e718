/**
 * Bundles a checkout's `ferrite` into a few files. Loading its two thousand modules one by one takes three quarters of
 * a start's CPU time. The published package has the same bundle, but without third-party code, which stays an ordinary dependency.
 */
import { createHash } from "node:crypto";
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";
import type { ExternalOption, OutputChunk } from "rolldown";

/** The bundle's folder, relative to the repository root. */
const FOLDER = "packages/cli/dist/program";
const ENTRY = "bin.js";
const STAMP = "made-from";
/** The folder beside the program that holds the console's page. */
export const PAGE = "page";
const PAGE_SOURCES = "packages/node/src/server/http/console/page";
/** If a folder of this name exists, the program keeps its compile cache there. */
const COMPILED = "compiled";
/** Files of earlier builds are kept this long, because a running program may still import them. */
const KEPT_MS = 3_600_000;
/** Fastify loads these only for its own schema compilers and for `inject`. A node uses neither. */
const UNUSED_BY_FASTIFY = [
  "@fastify/ajv-compiler",
  "@fastify/fast-json-stringify-compiler",
  "light-my-request",
];
/**
 * Libraries of the gossip thread that get a file each, together with their dependencies. The C library keeps the memory that V8
 * needed to parse a thread's largest file, which was 4 MiB more when these were one file.
 */
const GOSSIP_PARTS: readonly (readonly [string, RegExp])[] = [
  ["sha256", /node_modules.@chainsafe.as-sha256/],
  ["chacha", /node_modules.@chainsafe.as-chacha20poly1305/],
  ["noble", /node_modules.@noble/],
  ["pubsub", /node_modules.@chainsafe.libp2p-gossipsub/],
  ["libp2p", /node_modules.libp2p.dist/],
];

/** @returns the path of the bundle's entry file */
export function programPath(root: string): string {
  return join(root, FOLDER, ENTRY);
}

/** Whether the bundle is up to date with the sources. */
export function isProgramNew(root: string): boolean {
  try {
    return readFileSync(join(root, FOLDER, STAMP), "utf8") === fingerprint(root);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

/**
 * Builds the bundle. Another process may be starting or running the previous one, so entry files are written last and
 * old chunks are kept.
 */
export async function makeProgram(root: string): Promise<void> {
  const madeFrom = fingerprint(root);
  const folder = join(root, FOLDER);
  await writeBundle(root, folder, { external: UNUSED_BY_FASTIFY, sourcemap: true });
  mkdirSync(join(folder, COMPILED), { recursive: true });
  writeWhole(join(folder, STAMP), madeFrom);
  removeOld(folder);
}

interface BundleOptions {
  /** The imports that are not bundled. */
  readonly external: ExternalOption;
  readonly sourcemap: boolean;
  /** Further entry points: the source's path by the file's name. */
  readonly entries?: Readonly<Record<string, string>>;
}

/** Writes the program, its worker threads and its static assets to `folder`. */
export async function writeBundle(
  root: string,
  folder: string,
  { external, sourcemap, entries }: BundleOptions,
): Promise<OutputChunk[]> {
  // The bundler is not installed yet when the setup loads this file.
  const { rolldown } = await import("rolldown");
  const workers = filesOfSources(root).filter((path) => path.endsWith("-worker.ts"));
  const bundle = await rolldown({
    cwd: root,
    input: {
      [basename(ENTRY, ".js")]: join(root, "packages/cli/src/bin.ts"),
      ...entries,
      // Worker threads are referenced by file name, relative to the module that starts them.
      ...Object.fromEntries(workers.map((path) => [basename(path, ".ts"), path])),
    },
    platform: "node",
    external,
    resolve: { conditionNames: ["@ferrite/source", "node", "import", "default"] },
  });
  const { output } = await bundle.generate({
    format: "esm",
    sourcemap,
    // V8 keeps the source text in memory, with two bytes for every character if one of them is not ASCII.
    charset: "ascii",
    comments: { legal: true, annotation: false, jsdoc: false },
    codeSplitting: {
      groups: [
        ...GOSSIP_PARTS.map(([name, test]) => ({ name: `gossip-${name}`, test })),
        // This polyfill must run before the certificate library, and a file's external imports run before its own code.
        { name: "reflect-metadata", test: /certs.reflect-metadata\.ts$/ },
      ],
    },
  });
  await bundle.close();
  mkdirSync(folder, { recursive: true });
  const entriesLast = output.toSorted((a, b) => rank(a) - rank(b));
  for (const file of entriesLast) {
    writeWhole(join(folder, file.fileName), file.type === "chunk" ? file.code : file.source);
  }
  await writePage(root, join(folder, PAGE));
  return output.filter((file) => file.type === "chunk");
}

/** Bundles the console's page with its libraries, whose licences it writes to `licenses.txt`. */
async function writePage(root: string, folder: string): Promise<void> {
  const { build } = await import("rolldown");
  const sources = join(root, PAGE_SOURCES);
  const { output } = await build({
    cwd: sources,
    input: join(sources, "main.tsx"),
    platform: "browser",
    tsconfig: join(sources, "tsconfig.json"),
    write: false,
    output: {
      minify: true,
      postBanner: "/*! The bundled libraries' licences are in licenses.txt. */",
    },
  });
  const [{ code, moduleIds }] = output;
  const libraries = new Set(
    moduleIds.flatMap((id) => /^.*node_modules.(?:@[\w-]+.)?[\w-]+/.exec(id) ?? []),
  );
  const read = (...parts: string[]): string => readFileSync(join(...parts), "utf8");
  const licenses = [...libraries].toSorted().map((library) => {
    const { name, version } = JSON.parse(read(library, "package.json"));
    return `${name} ${version}\n\n${read(library, "LICENSE")}`;
  });
  const plotStyles = createRequire(join(sources, "main.tsx")).resolve("uplot/dist/uPlot.min.css");
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of Object.entries({
    "main.js": code,
    "console.css": [read(plotStyles), read(sources, "console.css"), read(sources, "data.css")].join(
      "\n",
    ),
    "licenses.txt": licenses.join("\n\n"),
    "icon.svg": read(sources, "icon.svg"),
    "index.html": read(sources, "index.html"),
  })) {
    writeWhole(join(folder, name), content);
  }
}

/** Removes old files. The current build's files are all recent, and a missing compile cache is regenerated. */
function removeOld(folder: string): void {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, name);
    // A starting program's temporary file may disappear at any moment.
    const facts = statSync(path, { throwIfNoEntry: false });
    if (facts?.isFile() === true && facts.mtimeMs < Date.now() - KEPT_MS)
      rmSync(path, { force: true });
  }
}

function rank(file: { readonly type: string; readonly isEntry?: boolean }): number {
  return file.isEntry === true ? 1 : 0;
}

function writeWhole(path: string, content: string | Uint8Array): void {
  const unfinished = `${path}.${process.pid}`;
  writeFileSync(unfinished, content);
  renameSync(unfinished, path);
}

/** @returns a hash that changes whenever a source file changes */
function fingerprint(root: string): string {
  const hash = createHash("sha256");
  for (const path of [join(root, "pnpm-lock.yaml"), ...filesOfSources(root)]) {
    const { mtimeMs, size } = statSync(path);
    hash.update(`${path} ${mtimeMs} ${size}\n`);
  }
  return hash.digest("hex");
}

function filesOfSources(root: string): readonly string[] {
  return readdirSync(join(root, "packages"))
    .map((name) => join(root, "packages", name, "src"))
    .flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name)),
    )
    .filter((path) => /\.(?:tsx?|css|html|svg)$/.test(path))
    .toSorted();
}
