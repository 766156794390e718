import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll } from "vitest";

import { folderRules } from "../../scripts/boundaries/rules.ts";

/** The repository's root folder. */
export const repository = fileURLToPath(new URL("../..", import.meta.url));

/** The checks' real configuration files, which are copied into every `PlantedTree`. */
const CONFIGURATION = [".oxlintrc.json", ".oxfmtrc.json", "tsconfig.base.json", "knip.jsonc"];

const planted: string[] = [];
afterAll(() => {
  for (const root of planted.splice(0)) {
    rmSync(root, { recursive: true, force: true });
  }
});

export interface GateRun {
  readonly exitCode: number;
  readonly output: string;
}

/**
 * A small temporary tree with this repository's layout, removed after the file's tests. It starts without violations. A test plants one
 * and expects the check to report it.
 */
export class PlantedTree {
  readonly root: string;

  constructor() {
    this.root = mkdtempSync(join(tmpdir(), "ferrite-planted-"));
    planted.push(this.root);
    for (const file of CONFIGURATION) {
      copyFileSync(join(repository, file), join(this.root, file));
    }
    symlinkSync(join(repository, "node_modules"), join(this.root, "node_modules"));
    // Without this, the checks would follow the link and inspect third-party code.
    writeFileSync(join(this.root, ".gitignore"), "node_modules\n");
  }

  write(path: string, text: string): this {
    const target = join(this.root, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text);
    return this;
  }

  /** Runs a Node.js script in the tree. `program` is relative to the repository. */
  run(program: string, ...args: readonly string[]): GateRun {
    const result = spawnSync(process.execPath, [join(repository, program), ...args], {
      cwd: this.root,
      encoding: "utf8",
      // A minimal environment, so that the check does not inherit the variables of this test run.
      env: { PATH: process.env["PATH"], HOME: process.env["HOME"], NO_COLOR: "1" },
      timeout: 250_000,
    });
    return { exitCode: result.status ?? 1, output: `${result.stdout}${result.stderr}` };
  }
}

/** Writes packages that the import order accepts, each with one source file. */
export function plantPackages(tree: PlantedTree): PlantedTree {
  const dependencies: Readonly<Record<string, readonly string[]>> = {
    raft: [],
    acl: [],
    storage: ["raft"],
    node: ["raft", "storage", "acl"],
    cli: ["node", "acl"],
  };
  for (const [name, names] of Object.entries(dependencies)) {
    const declared = Object.fromEntries(names.map((other) => [`@ferrite/${other}`, "workspace:*"]));
    const manifest = { name: `@ferrite/${name}`, type: "module", dependencies: declared };
    tree
      .write(`packages/${name}/package.json`, JSON.stringify(manifest))
      .write(`packages/${name}/src/index.ts`, "export const answer: number = 1;\n");
  }
  for (const { folder } of folderRules) {
    tree.write(`${folder}/file.ts`, "export const value: number = 1;\n");
  }
  return tree;
}
