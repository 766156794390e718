import { describe, expect, it } from "vitest";
import type { HostFacts } from "../../src/config/node-config.ts";
import { PATH_FIELDS } from "../../src/config/resolve-paths.ts";
import { SETTINGS } from "../../src/config/schema.ts";
import { configOf, file, flags, HOST, refusalOf } from "./support/given.ts";

const AT_HOME: HostFacts = { ...HOST, homeDirectory: "/users/ada" };

function hostWith(...files: readonly string[]): HostFacts {
  return { ...AT_HOME, exists: (path) => files.includes(path) };
}

/** Alone in the configuration a setting may be refused for other reasons: its path is looked at all the same. */
const NAMES = PATH_FIELDS.map((field) => [SETTINGS[field].name, field] as const);

describe("every setting that names a file", () => {
  it("is known as one", () => {
    expect(NAMES.map(([name]) => name)).toEqual(
      Object.values(SETTINGS)
        .map(({ name }) => name)
        .filter((name) => /file$|-dir$|^unixsocket$/.test(name)),
    );
  });

  it.each(NAMES)("%s is in no directory called ~, $HOME or with quotes", (name) => {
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
  ])("%j is %s", (text, path) => {
    expect(configOf({ flags: flags({ dir: text }) }, AT_HOME).dataDir).toBe(path);
  });

  it("of a file counts from dir, as in Redis, and else from where the node was started", () => {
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

  it("of a flag or a variable counts from where the node was started, and else from dir", () => {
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

  it("without a dir is where the node was started: nobody looks for files in a directory he did not choose", () => {
    expect(configOf({ file: file("aclfile users.acl") }).aclFile).toBe("/srv/node/users.acl");
  });
});
