import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { typedCommand, withTypedCommands } from "../../src/terminal/typed-command.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

function world(script: string, environment: Record<string, string> = {}): FakeWorld {
  return Object.assign(new FakeWorld(), {
    environment,
    self: { executable: "/usr/bin/node", args: ["--enable-source-maps", script] },
  });
}

const START = { npm_package_name: "ferrite-server", npm_lifecycle_event: "start" };
const FERRITE = { npm_package_name: "ferrite-server", npm_lifecycle_event: "ferrite" };
const OTHER = { npm_package_name: "shop", npm_lifecycle_event: "start" };

describe("A suggested command line", () => {
  it.each([
    ["found on the PATH", "/usr/bin/ferrite", {}, "ferrite"],
    ["installed as a dependency", "/app/node_modules/.bin/ferrite", OTHER, "npx ferrite"],
    [
      "fetched by npx",
      "/srv/.npm/_npx/1a2b/node_modules/.bin/ferrite",
      {},
      "npx -p ferrite-server ferrite",
    ],
    ["run as a built file", "/srv/packages/cli/dist/bin.js", {}, "node packages/cli/dist/bin.js"],
    ["npm start in a source checkout", "/srv/dist/bin.js", START, "npm run -s ferrite --"],
    ["npm run ferrite in a source checkout", "/srv/dist/bin.js", FERRITE, "npm run -s ferrite --"],
  ])(
    "starts with the command by which ferrite was invoked: %s",
    (_how, script, environment, start) => {
      expect(typedCommand(world(script, environment), ["user", "show", "it's"])).toBe(
        `${start} user show 'it'\\''s'`,
      );
    },
  );

  it("is `npm start` for `ferrite dev` in a source checkout", () => {
    expect(typedCommand(world("/srv/dist/bin.js", START), ["dev"])).toBe("npm start");
    expect(typedCommand(world("/srv/dist/bin.js", FERRITE), ["dev", "--nodes", "1"])).toBe(
      "npm start -- --nodes 1",
    );
  });

  it("replaces each `ferrite ...` command that is quoted in a message", () => {
    const advice = "there is no `x`; `ferrite user list` shows all, `ferrite dev` starts";
    expect(withTypedCommands(world("/srv/dist/bin.js", FERRITE), advice)).toBe(
      "there is no `x`; `npm run -s ferrite -- user list` shows all, `npm start` starts",
    );
  });

  it("relies on the package name ferrite-server to recognize a source checkout, and package.json has that name", () => {
    const manifest = readFileSync(new URL("../../../../package.json", import.meta.url), "utf8");
    expect(JSON.parse(manifest)).toMatchObject({ name: START.npm_package_name });
  });
});
