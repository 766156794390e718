import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

import { releaseProblem } from "../../packages/cli/src/node-release.ts";
import { repository } from "./planted-tree.ts";

const CHECK = JSON.stringify(join(repository, "scripts/node-check.cjs"));

test.each([
  ["20.20.2", false],
  ["25.1.0", false],
  ["26.0.0", true],
  ["100.0.0", true],
])(
  "The scripts and the program agree whether Node.js %s can run Ferrite: %s",
  (version, usable) => {
    const code = `Object.defineProperty(process.versions, "node", { value: "${version}" }); require(${CHECK});`;
    expect(spawnSync(process.execPath, ["-e", code]).status).toBe(usable ? 0 : 1);
    expect(releaseProblem(version) === null).toBe(usable);
  },
);
