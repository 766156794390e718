/** `npm test`: installs what is missing, then runs one tier of tests (see suites/main.ts). */
import { join } from "node:path";

import { exitOnSetupError } from "./setup/child.ts";
import { build, prepare, root } from "./setup/prepare.ts";
import { runInProcessGroup } from "./suites/process-group.ts";

await prepare().then(build).catch(exitOnSetupError);
const args = [join(root, "scripts/suites/main.ts"), ...process.argv.slice(2)];
process.exitCode = await runInProcessGroup(process.execPath, args, { cwd: root });
