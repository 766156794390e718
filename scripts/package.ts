/** `npm run package`: builds the installable package as dist/ferrite-server-<version>.tgz. */
import { join } from "node:path";

import { readManifest } from "./package/manifest.ts";
import { exitOnSetupError, runQuietly } from "./setup/child.ts";
import { prepare, root } from "./setup/prepare.ts";

try {
  await prepare();
  const options = { cwd: root, what: "building the package" };
  await runQuietly(process.execPath, [join(root, "scripts/package/build.ts")], options);
  await runQuietly("npm", ["pack", "--ignore-scripts", "--pack-destination", "dist"], options);
} catch (error) {
  exitOnSetupError(error);
}
const { name, version } = readManifest(root);
console.log(join(root, "dist", `${name}-${version}.tgz`));
