import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";
import { STAGES, stageOf } from "../bench/budget/stages.ts";
import { repository } from "./planted-tree.ts";

test("Every stage that `pnpm bench cpu-time` reports matches a source file, except garbage collection and the runtime", () => {
  const compiled = listFiles(repository, "packages", [".ts"])
    .filter((file) => file.startsWith("packages/node/src/"))
    .map((file) => file.replace("/src/", "/dist/"));
  const found = new Set(compiled.map(stageOf));
  const withoutFiles = STAGES.filter((stage) => !found.has(stage));
  expect(withoutFiles).toEqual(["collector", "Node.js and the kernel"]);
});
