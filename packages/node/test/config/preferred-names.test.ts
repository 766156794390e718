import { describe, expect, it } from "vitest";
import { rewritten } from "../../src/config/rewrite-config-file.ts";
import { environmentName } from "../../src/config/schema.ts";
import { Settings } from "../../src/config/settings.ts";
import { configOf, file, flags, HOST, refusalOf } from "./support/given.ts";

const running = (): Settings => new Settings(configOf({ file: file("answers-port 3000") }));

describe.each(["semantic-cache-port", "answers-port"])("the setting name %s", (name) => {
  it("is read from a file, a flag and an environment variable", () => {
    const sources = [
      { file: file(`${name} 3000`) },
      { flags: flags({ [name]: "3000" }) },
      { environment: { [environmentName(name)]: "3000" } },
    ];
    expect(sources.map((each) => configOf(each).answersPort)).toEqual([3000, 3000, 3000]);
  });

  it("is returned by CONFIG GET, by name and by pattern", () => {
    expect(running().match([name])).toEqual([[name, "3000"]]);
    expect(running().match(["*"])).toContainEqual([name, "3000"]);
  });

  it("is recognised by CONFIG SET, which refuses the change because the setting is immutable", () => {
    expect(running().set([[name, "3001"]])).toBe(
      `ERR CONFIG SET failed (possibly related to argument '${name}') - can't set immutable config`,
    );
  });

  it("keeps its spelling in CONFIG REWRITE", () => {
    const config = configOf({ flags: flags({ [name]: "3001" }) });
    expect(rewritten(file(`${name} 3000\n`), config, HOST)).toBe(`${name} 3001\n`);
  });
});

it("if a setting is given under both its preferred name and its older alias, the environment variable with the preferred name wins", () => {
  const environment = { FERRITE_SEMANTIC_CACHE_PORT: "3001", FERRITE_ANSWERS_PORT: "3000" };
  expect(configOf({ environment }).answersPort).toBe(3001);
});

it("the error for a misspelt setting suggests the preferred name, not the older alias", () => {
  expect(refusalOf({ file: file("semantic-cach-port 3000") })).toContain(
    'did you mean "semantic-cache-port"?',
  );
});
