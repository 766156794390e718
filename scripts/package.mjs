// @ts-check
// `npm run package`: builds the installable package as dist/ferrite-server-<version>.tgz.
import { join } from "node:path";

import { readManifest } from "./package/manifest.mjs";
import { progress, runQuietly, SetupError } from "./setup/child.mjs";
import { prepare, root } from "./setup/prepare.mjs";

try {
  const { node, pnpm, env } = await prepare();
  const options = { cwd: root, env, what: "building the package" };
  await runQuietly(node, [join(root, "scripts/package/build.mjs")], options);
  await runQuietly(node, [pnpm, "pack", "--pack-destination", "dist"], options);
  const { name, version } = readManifest(root);
  console.log(join(root, "dist", `${name}-${version}.tgz`));
} catch (error) {
  if (!(error instanceof SetupError)) {
    throw error;
  }
  progress(error.message);
  process.exitCode = 1;
}
