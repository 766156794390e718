import { describe, expect, it } from "vitest";
import type { HostFacts } from "../../src/config/node-config.ts";
import { PATH_FIELDS } from "../../src/config/resolve-paths.ts";
import { SETTINGS } from "../../src/config/schema.ts";
import { configOf, file, flags, HOST, refusalOf } from "./support/given.ts";

const AT_HOME: HostFacts = { ...HOST, homeDirectory: "/users/ada" };

function hostWith(...files: readonly string[]): HostFacts {
  return { ...AT_HOME, exists: (path) => files.includes(path) };
}

/** The name and field of each path setting. The tests set one at a time, so the error may also list missing companion settings. */
const NAMES = PATH_FIELDS.map((field) => [SETTINGS[field].name, field] as const);

describe("among the settings that name a file,", () => {
  it("each is listed in PATH_FIELDS", () => {
    expect(NAMES.map(([name]) => name)).toEqual(
      Object.values(SETTINGS)
        .map(({ name }) => name)
        .filter((name) => /file$|-dir$|^unixsocket$/.test(name)),
    );
  });

  it.each(NAMES)("%s refuses an unexpanded ~ or $HOME, quotes and line breaks", (name) => {
    for (const text of ["~/x", "~ada/x"]) {
      expect(refusalOf({ flags: flags({ [name]: text }) })).toContain(`${name}: `);
    }
    for (const text of ["$HOME/x", "/srv/${DATA}/x", '"/srv/x"', "'x'", "x\r", "a\nb"]) {
      expect(refusalOf({ file: file(`${name} ${JSON.stringify(text)}`) })).toMatch(
        new RegExp(`${name}: (argument must not|"\\$)`),
      );
    }
  });
});

describe("a path", () => {
  it.each([
    ["~/data", "/users/ada/data"],
    ["~", "/users/ada"],
    ["./~x", "/srv/node/~x"],
    ["/srv/a$b", "/srv/a$b"],
  ])("%j resolves to %s", (text, path) => {
    expect(configOf({ flags: flags({ dir: text }) }, AT_HOME).dataDir).toBe(path);
  });

  it("in a configuration file is relative to `dir`, as in Redis, and falls back to the working directory", () => {
    const given = { file: file("dir data\naclfile users.acl\nunixsocket s") };
    expect(configOf(given)).toMatchObject({
      dataDir: "/srv/node/data",
      aclFile: "/srv/node/data/users.acl",
      unixSocket: "/srv/node/data/s",
    });
    expect(configOf(given, hostWith("/srv/node/users.acl")).aclFile).toBe("/srv/node/users.acl");
    const both = hostWith("/srv/node/users.acl", "/srv/node/data/users.acl");
    expect(configOf(given, both).aclFile).toBe("/srv/node/data/users.acl");
  });

  it("in a flag or environment variable is relative to the working directory, and falls back to `dir`", () => {
    const given = {
      file: file("dir data"),
      flags: flags({ aclfile: "users.acl" }),
      environment: { FERRITE_UNIXSOCKET: "s" },
    };
    expect(configOf(given)).toMatchObject({
      aclFile: "/srv/node/users.acl",
      unixSocket: "/srv/node/s",
    });
    const inDir = hostWith("/srv/node/data/users.acl");
    expect(configOf(given, inDir).aclFile).toBe("/srv/node/data/users.acl");
  });

  it("is relative to the working directory if dir is not set", () => {
    expect(configOf({ file: file("aclfile users.acl") }).aclFile).toBe("/srv/node/users.acl");
  });
});
