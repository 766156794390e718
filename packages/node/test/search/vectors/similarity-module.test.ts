import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";
import openToolkit from "wabt";

const sources = new URL("../../../src/", import.meta.url);
const MODULES = [
  "search/vectors/similarity",
  "engine/vectors/stored-products",
  "server/http/semantic-cache/number-list",
];

/** Assembles `<name>.wat` and returns the text of `<name>-module.ts`. */
async function assembledModule(path: string): Promise<string> {
  const toolkit = await openToolkit();
  const text = readFileSync(new URL(`${path}.wat`, sources), "utf8");
  const name = path.slice(path.lastIndexOf("/") + 1);
  const features = { simd: true, relaxed_simd: true };
  const { buffer } = toolkit.parseWat(`${name}.wat`, text, features).toBinary({});
  const lines = Buffer.from(buffer)
    .toString("base64")
    .match(/.{1,90}/g)!;
  const constant = `${name.replaceAll("-", "_").toUpperCase()}_MODULE`;
  return [
    `/** \`${name}.wat\`, assembled by its test: REWRITE=1 regenerates this file. */`,
    `export const ${constant}: string = [`,
    ...lines.map((line) => `  "${line}",`),
    '].join("");',
    "",
  ].join("\n");
}

test.each(MODULES)("the checked-in WebAssembly module %s matches its .wat source", async (path) => {
  const file = fileURLToPath(new URL(`${path}-module.ts`, sources));
  const module = await assembledModule(path);
  if (process.env["REWRITE"] === "1") writeFileSync(file, module);
  expect(readFileSync(file, "utf8")).toBe(module);
});
