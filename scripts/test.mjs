// @ts-check
// `npm test`: installs what is missing, then runs one tier of tests (see suites/main.ts).
import { join } from "node:path";

import { progress, SetupError } from "./setup/child.mjs";
import { build, prepare, root } from "./setup/prepare.mjs";
import { runInProcessGroup } from "./suites/process-group.mjs";

try {
  const toolchain = await prepare();
  await build(toolchain);
  const args = [join(root, "scripts/suites/main.ts"), ...process.argv.slice(2)];
  process.exitCode = await runInProcessGroup(toolchain.node, args, {
    cwd: root,
    env: toolchain.env,
  });
} catch (error) {
  if (!(error instanceof SetupError)) {
    throw error;
  }
  progress(error.message);
  process.exitCode = 1;
}
