import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { configurationMarkdown } from "../../src/config/document.ts";
import { listedNames, SETTING_FIELDS } from "../../src/config/schema.ts";

const PAGE = new URL("../../../../docs/reference/configuration.md", import.meta.url);

describe("docs/reference/configuration.md", () => {
  it("matches the settings table (`pnpm pages` regenerates it)", () => {
    const wanted = configurationMarkdown();
    if (process.env["REWRITE"] === "1") writeFileSync(PAGE, wanted);
    expect(readFileSync(PAGE, "utf8")).toBe(wanted);
  });

  it("names every setting", () => {
    const page = configurationMarkdown();
    for (const [name, ...older] of SETTING_FIELDS.map(listedNames)) {
      expect(page).toContain(`### ${name}\n`);
      for (const each of older) expect(page).toContain(`Also named \`${each}\`.`);
    }
  });
});
