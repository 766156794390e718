// @ts-check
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
 * @type {readonly (readonly [string, RegExp])[]}
 */
const GOSSIP_PARTS = [
  ["sha256", /node_modules.@chainsafe.as-sha256/],
  ["chacha", /node_modules.@chainsafe.as-chacha20poly1305/],
  ["noble", /node_modules.@noble/],
  ["pubsub", /node_modules.@chainsafe.libp2p-gossipsub/],
  ["libp2p", /node_modules.libp2p.dist/],
];

/**
 * @param {string} root folder of the repository
 * @returns {string} the path of the bundle's entry file
 */
export function programPath(root) {
  return join(root, FOLDER, ENTRY);
}

/**
 * Whether the bundle is up to date with the sources.
 * @param {string} root
 * @returns {boolean}
 */
export function isProgramNew(root) {
  try {
    return readFileSync(join(root, FOLDER, STAMP), "utf8") === fingerprint(root);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === "ENOENT") return false;
    throw error;
  }
}

/**
 * Builds the bundle. Another process may be starting or running the previous one, so entry files are written last and
 * old chunks are kept.
 * @param {string} root
 * @returns {Promise<void>}
 */
export async function makeProgram(root) {
  const madeFrom = fingerprint(root);
  const folder = join(root, FOLDER);
  await writeBundle(root, folder, { external: UNUSED_BY_FASTIFY, sourcemap: true });
  mkdirSync(join(folder, COMPILED), { recursive: true });
  writeWhole(join(folder, STAMP), madeFrom);
  removeOld(folder);
}

/**
 * Writes the program, its worker threads and its static assets to `folder`.
 * @param {string} root
 * @param {string} folder
 * @param {object} options
 * @param {import("rolldown").ExternalOption} options.external the imports that are not bundled
 * @param {boolean} options.sourcemap
 * @param {Record<string, string>} [options.entries] further entry points: the source's path by the file's name
 * @returns {Promise<import("rolldown").OutputChunk[]>}
 */
export async function writeBundle(root, folder, { external, sourcemap, entries }) {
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

/**
 * Bundles the console's page with its libraries, whose licences it writes to `licenses.txt`.
 * @param {string} root
 * @param {string} folder
 */
async function writePage(root, folder) {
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
  const read = (/** @type {string[]} */ ...parts) => readFileSync(join(...parts), "utf8");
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

/**
 * Removes old files. The current build's files are all recent, and a missing compile cache is regenerated.
 * @param {string} folder
 */
function removeOld(folder) {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, name);
    // A starting program's temporary file may disappear at any moment.
    const facts = statSync(path, { throwIfNoEntry: false });
    if (facts?.isFile() === true && facts.mtimeMs < Date.now() - KEPT_MS)
      rmSync(path, { force: true });
  }
}

/**
 * @param {{ readonly type: string, readonly isEntry?: boolean }} file
 * @returns {number}
 */
function rank(file) {
  return file.isEntry === true ? 1 : 0;
}

/**
 * @param {string} path
 * @param {string | Uint8Array} content
 */
function writeWhole(path, content) {
  const unfinished = `${path}.${process.pid}`;
  writeFileSync(unfinished, content);
  renameSync(unfinished, path);
}

/**
 * @param {string} root
 * @returns {string} a hash that changes whenever a source file changes
 */
function fingerprint(root) {
  const hash = createHash("sha256");
  for (const path of [join(root, "pnpm-lock.yaml"), ...filesOfSources(root)]) {
    const { mtimeMs, size } = statSync(path);
    hash.update(`${path} ${mtimeMs} ${size}\n`);
  }
  return hash.digest("hex");
}

/**
 * @param {string} root
 * @returns {readonly string[]}
 */
function filesOfSources(root) {
  return readdirSync(join(root, "packages"))
    .map((name) => join(root, "packages", name, "src"))
    .flatMap((folder) =>
      readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name)),
    )
    .filter((path) => /\.(?:tsx?|css|html|svg)$/.test(path))
    .toSorted();
}
