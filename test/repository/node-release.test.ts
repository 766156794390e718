import { expect, test } from "vitest";

import { releaseProblem } from "../../packages/cli/src/node-release.ts";
import { isUsableRelease, toolchainVersions } from "../../scripts/setup/node-release.mjs";
import { repository } from "./planted-tree.ts";

test.each([
  ["20.20.2", false],
  ["24.24.0", false],
  ["25.1.0", false],
  ["26.0.0", true],
])("Whether an installed Node.js %s can run Ferrite: %s", (version, usable) => {
  expect(isUsableRelease(version)).toBe(usable);
  expect(releaseProblem(version) === null).toBe(usable);
});

test("The Node.js version that the repository's toolchain pins can run Ferrite", () => {
  const { nodeVersion } = toolchainVersions(repository);
  expect(isUsableRelease(nodeVersion)).toBe(true);
});
