/**
 * Puts together all that is in the image: `node make-root.ts /image`, in a checkout on Linux with glibc.
 *
 *     /usr/local/bin/node                the Node.js that runs this script
 *     /usr/local/bin/ferrite             starts the program
 *     /usr/local/lib/ferrite/            the program, in the few files that `npm start` runs, and the console's page
 *     /lib, /lib64, /usr/lib             what Node.js loads, where it looks for it
 *     /data                              volume, of the user that the node runs as
 */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";

import { prepare, root } from "../../scripts/setup/prepare.ts";
import { PAGE, programPath } from "../../scripts/setup/program.ts";

const USER = 65_532;
const PROGRAM = "/usr/local/lib/ferrite";

const [image] = process.argv.slice(2);
if (image === undefined || existsSync(image)) {
  throw new RangeError("usage: node make-root.ts <folder that is to be made>");
}

/** @param target path in the image */
function copy(source: string, target: string, mode = 0o644): void {
  const path = join(image, target);
  mkdirSync(dirname(path), { recursive: true });
  copyFileSync(source, path);
  chmodSync(path, mode);
}

/** @param target path in the image */
function write(target: string, text: string, mode = 0o644): void {
  const path = join(image, target);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  chmodSync(path, mode);
}

await prepare();
copy(process.execPath, "/usr/local/bin/node", 0o755);
// "libm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x...)", and the loader by its path alone.
const listed = execFileSync("ldd", [process.execPath], { encoding: "utf8" }).matchAll(
  /(\/\S+) \(0x/g,
);
const libraries = Array.from(listed, ([, path = ""]) => path);
// The image has no cache for the loader, which then searches only its default directories. The C library is in one of them.
const searched = dirname(libraries.find((path) => basename(path) === "libc.so.6") ?? "/lib/libc");
for (const path of libraries) {
  const isLoader = basename(path).startsWith("ld-");
  copy(path, isLoader ? path : join(searched, basename(path)), 0o755);
}

const program = dirname(programPath(root));
for (const name of readdirSync(program).filter((each) => each.endsWith(".js"))) {
  copy(join(program, name), join(PROGRAM, name));
}
for (const name of readdirSync(join(program, PAGE))) {
  copy(join(program, PAGE, name), join(PROGRAM, PAGE, name));
}
// The stemmer is not in the bundle, because the program loads its WebAssembly file on first use.
const STEMMER = "node_modules/multilingual-stemmer";
for (const name of [
  "LICENSE",
  "package.json",
  "dist/index.js",
  "dist/browser/index.js",
  "dist/browser/index_bg.wasm",
]) {
  copy(join(root, STEMMER, name), join(PROGRAM, STEMMER, name));
}
write(join(PROGRAM, "package.json"), '{ "type": "module" }\n');
copy(join(root, "deploy/docker/health.cjs"), join(PROGRAM, "health.cjs"));
copy(join(root, "LICENSE"), join(PROGRAM, "LICENSE"));
write("/usr/local/bin/ferrite", `#!/usr/local/bin/node\nimport("${PROGRAM}/bin.js");\n`, 0o755);

write("/etc/passwd", `root:x:0:0::/:/none\nferrite:x:${USER}:${USER}::/data:/none\n`);
write("/etc/group", `root:x:0:\nferrite:x:${USER}:\n`);
// Names are looked up in /etc/hosts first, then in DNS.
write("/etc/nsswitch.conf", "hosts: files dns\n");
const data = join(image, "data");
mkdirSync(data, { mode: 0o700 });
chownSync(data, USER, USER);
