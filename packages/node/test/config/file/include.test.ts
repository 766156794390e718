import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ConfigError } from "../../../src/config/config-error.ts";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import type { NodeConfig } from "../../../src/config/node-config.ts";
import { configOf, HOST, refusalOf } from "../support/given.ts";

let directory = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-include-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function write(files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
}

function host(): typeof HOST {
  return { ...HOST, workingDirectory: directory, homeDirectory: join(directory, "home") };
}

function read(name = "main.conf"): NodeConfig {
  return configOf({ file: readConfigFile(name, host()) }, host());
}

function refused(name = "main.conf"): string {
  return refusalOf({ file: readConfigFile(name, host()) }, host()).replaceAll(`${directory}/`, "");
}

describe("the include directive", () => {
  it("reads the included file at the position of the directive, and the last value wins", () => {
    write({
      "main.conf": "port 1\ninclude other.conf\ntimeout 3",
      "other.conf": "port 2\ntimeout 2",
    });
    expect(read()).toMatchObject({ port: 2, idleTimeoutSeconds: 3 });
  });

  it("includes the files that match a pattern in name order, and accepts a pattern that matches no file", () => {
    write({
      "main.conf": "include conf.d/*.conf\ninclude nothing/*.conf\ninclude conf.d/[!a-c]*",
      "conf.d/b.conf": "port 2",
      "conf.d/a.conf": "port 1",
      "conf.d/.hidden.conf": "port 9",
      "conf.d/c.conf.bak": "port 9",
      "conf.d/sub.conf/x": "port 9",
      "conf.d/x": "timeout 7",
    });
    expect(read()).toMatchObject({ port: 2, idleTimeoutSeconds: 7 });
  });

  it("looks for a relative path in `dir` once `dir` is set, as Redis does, and otherwise in the working directory and beside the including file", () => {
    write({
      "etc/main.conf":
        "include a.conf\ndir data\ninclude a.conf\ninclude beside.conf\ninclude ~/h.conf",
      "a.conf": "port 1",
      "data/a.conf": "timeout 1",
      "etc/beside.conf": "maxclients 1",
      "home/h.conf": "tcp-keepalive 1",
    });
    const all = { port: 1, idleTimeoutSeconds: 1, maxClients: 1, tcpKeepaliveSeconds: 1 };
    expect(read("etc/main.conf")).toMatchObject(all);
  });

  it("names the included file and line in an error", () => {
    write({ "main.conf": "include a.conf", "a.conf": "\nprot 1" });
    expect(refused()).toBe('a.conf:2: unknown directive "prot" (did you mean "port"?)');
  });

  it.each<[string, Record<string, string | Buffer>, string]>([
    [
      "is missing",
      { "main.conf": "include a.conf" },
      "main.conf:1: include: a.conf cannot be read: it does not exist",
    ],
    [
      "is not a text file",
      { "main.conf": "include a.conf", "a.conf": Buffer.from("dir /sch\u00f6n", "latin1") },
      "is not UTF-8",
    ],
    [
      "includes itself",
      { "main.conf": "include a.conf", "a.conf": "include main.conf" },
      "main.conf would include itself",
    ],
    [
      "is given as two paths",
      { "main.conf": "include a.conf b.conf" },
      "include: takes one path, got 2",
    ],
  ])("prevents startup if the included file %s", (_name, files, words) => {
    write(files);
    expect(refused()).toContain(words);
  });

  it("detects a file that includes itself through a symlink", () => {
    write({ "main.conf": "include link.conf" });
    symlinkSync(join(directory, "main.conf"), join(directory, "link.conf"));
    expect(refused()).toContain("link.conf would include itself");
  });

  it("nests at most 16 levels deep", () => {
    const chain = (length: number): Record<string, string> =>
      Object.fromEntries(
        Array.from({ length }, (_, index) => [
          index === 0 ? "main.conf" : `${index}.conf`,
          index === length - 1 ? "port 7" : `include ${index + 1}.conf`,
        ]),
      );
    write(chain(17));
    expect(read().port).toBe(7);
    write(chain(18));
    expect(refused()).toContain("more than 16 levels deep");
  });
});

describe("the configuration file", () => {
  it("may be UTF-16 or UTF-8 with a byte order mark, as Windows editors save it", () => {
    const text = "\ufeffmaxclients 777\r\nrequirepass sch\u00f6n\r\n";
    write({ "main.conf": Buffer.from(text, "utf16le"), "utf8.conf": text });
    expect(read()).toMatchObject({ maxClients: 777, requirepass: "schön" });
    expect(read("utf8.conf")).toMatchObject({ maxClients: 777, requirepass: "schön" });
  });

  it("is refused, with an error that names the file, if it is missing or encoded in Latin-1", () => {
    write({ "main.conf": Buffer.from("requirepass sch\u00f6n-hush", "latin1") });
    expect(() => read("none.conf")).toThrow(ConfigError);
    expect(() => read("none.conf")).toThrow(/^none\.conf: configuration file: .*does not exist/);
    expect(() => read()).toThrow(/^main\.conf: configuration file: is not UTF-8: line 1/);
    expect(() => read()).not.toThrow(/hush/);
  });
});
