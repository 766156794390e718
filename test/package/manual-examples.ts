/** Extracts the examples of docs/using/embedding.md into TypeScript and JavaScript files, as a reader would. */
import { readFileSync, symlinkSync, writeFileSync, mkdirSync, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { repository } from "../repository/planted-tree.ts";

/** The examples' other dependencies, with their paths in this repository, so that nothing is downloaded. */
const TOOLS: Readonly<Record<string, string>> = {
  redis: "test/node_modules/redis",
  vitest: "node_modules/vitest",
  "@types/node": "node_modules/@types/node",
};

/** Returns the first code block below a heading. Throws if there is none. */
function exampleBelow(heading: string): string {
  const page = readFileSync(join(repository, "docs/using/embedding.md"), "utf8");
  const chapter = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  const [, code] = /^```ts\n([^]*?)^```/m.exec(chapter ?? "") ?? [];
  if (code === undefined)
    throw new Error(`docs/using/embedding.md has no example below "${heading}"`);
  return code;
}

/** Writes the example once as TypeScript and once as JavaScript, and returns the names of both files. */
export function writeExample(folder: string, heading: string, name: string): [string, string] {
  const files: [string, string] = [`${name}.ts`, `${name}.js`];
  for (const file of files) writeFileSync(join(folder, file), exampleBelow(heading));
  return files;
}

/** Symlinks those dependencies into the folder's node_modules. */
export function linkDependencies(folder: string): void {
  for (const [name, path] of Object.entries(TOOLS)) {
    const link = join(folder, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    if (!existsSync(link)) symlinkSync(join(repository, path), link);
  }
}
