import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parseSeed, type Seed } from "../../../src/config/seed.ts";
import {
  FILE_BYTES_MAX,
  FILE_SEEDS_MAX,
  PLACES_MAX,
  SERVICE_RECORDS_MAX,
} from "../../../src/cluster/discovery/limits.ts";
import { once } from "../../../src/cluster/discovery/resolver.ts";
import { SeedFinder, type SeedSettings } from "../../../src/cluster/discovery/seed-finder.ts";
import { DnsServer } from "./dns-server.ts";

let dns: DnsServer;
let finder: SeedFinder;
let reported: string[];
beforeEach(async () => {
  dns = await DnsServer.start();
  reported = [];
});
afterEach(async () => {
  finder.close();
  await dns.close();
});

function find(seeds: readonly string[], more: Partial<SeedSettings> = {}): SeedFinder {
  const notify = (fields: unknown, message?: string): void => {
    reported.push(`${message} ${JSON.stringify(fields)}`);
  };
  const settings = {
    seeds: seeds.map((text) => parseSeed(text) as Seed),
    seedsFile: null,
    seedsDnsServers: [dns.address],
    ...more,
  };
  finder = new SeedFinder(settings, { info: notify, warn: notify });
  return finder;
}

describe("Seeds in the settings", () => {
  it("are used as given if they are IP addresses, and resolve to all of a host's addresses if they are host names", async () => {
    dns.addresses.set("ferrite.test", ["127.0.0.2", "127.0.0.3", "::1"]);
    const addresses = await find(["127.0.0.9:1", "ferrite.test:7000"]).look();
    expect(addresses).toEqual(["127.0.0.9:1", "127.0.0.2:7000", "127.0.0.3:7000", "[::1]:7000"]);
    expect(finder.problem).toBeNull();
  });

  it("resolve through SRV records, with the records' ports and in priority order", async () => {
    dns.services.set("_peer._tcp.ferrite.test", [
      { host: "b.ferrite.test", port: 2, priority: 9 },
      { host: "a.ferrite.test", port: 1 },
      { host: "starting.ferrite.test", port: 3 },
    ]);
    dns.addresses.set("a.ferrite.test", ["127.0.0.2"]);
    dns.addresses.set("b.ferrite.test", ["127.0.0.3"]);
    const addresses = await find(["_peer._tcp.ferrite.test"]).look();
    expect(addresses).toEqual(["127.0.0.2:1", "127.0.0.3:2"]);
  });

  it("are resolved again on every lookup, so a failing seed is retried, but that seed is logged only once and does not block the other seeds", async () => {
    dns.addresses.set("there.test", ["127.0.0.2"]);
    const look = find(["there.test:1", "_peer._tcp.gone.test"]);
    for (let count = 0; count < 2; count++) {
      expect(await look.look()).toEqual(["127.0.0.2:1"]);
    }
    expect(reported).toHaveLength(1);
    expect(reported[0]).toMatch(
      /_peer\._tcp\.gone\.test cannot be looked up: .*ENOTFOUND.*full name/,
    );
    expect(finder.problem).toContain("_peer._tcp.gone.test");
    expect(dns.asked.filter((question) => question === "SRV _peer._tcp.gone.test")).toHaveLength(2);

    dns.services.set("_peer._tcp.gone.test", [{ host: "there.test", port: 2 }]);
    dns.addresses.set("there.test", ["127.0.0.7"]);
    expect(await look.look()).toEqual(["127.0.0.7:1", "127.0.0.7:2"]);
    expect(finder.problem).toBeNull();
    expect(reported[1]).toMatch(/all seeds resolve again/);
  });

  it("time out if the DNS server does not respond, and the other seeds are still returned", async () => {
    dns.silent.add("silent.test");
    const look = find(["silent.test:1", "127.0.0.2:1"]);
    expect(await look.look()).toEqual(["127.0.0.2:1"]);
    expect(finder.problem).toMatch(/silent\.test:1 cannot be looked up: .*(ETIMEOUT|no response)/);
  });

  it("time out even if the resolver hangs, and the other seeds are still returned", async () => {
    const resolver = {
      addresses: async (name: string) =>
        name === "never.test" ? await new Promise<never>(() => undefined) : [name],
      services: () => Promise.resolve([]),
      cancel: () => undefined,
    };
    const seeds = ["never.test:1", "127.0.0.2:1"].map((text) => parseSeed(text) as Seed);
    const settings = { seeds, seedsFile: null, seedsDnsServers: [] };
    const silent = { info: () => undefined, warn: () => undefined };
    finder = new SeedFinder(settings, silent, resolver, 20);
    expect(await finder.look()).toEqual(["127.0.0.2:1"]);
    expect(finder.problem).toContain("never.test:1 cannot be looked up: no response within 20 ms");
  });

  it("yield at most PLACES_MAX addresses, with a report if there are more, and use at most SERVICE_RECORDS_MAX SRV records", async () => {
    const host = (number: number): string => `127.0.${number >> 8}.${number & 255}`;
    const seeds = Array.from({ length: PLACES_MAX + 1 }, (_, i) => `${host(i)}:1`);
    expect(await find(seeds).look()).toHaveLength(PLACES_MAX);
    expect(finder.problem).toContain(`more than ${PLACES_MAX} addresses`);
    finder.close();
    // SRV records beyond the limit are not resolved.
    const records = Array.from({ length: SERVICE_RECORDS_MAX + 1 }, (_, i) => host(i));
    const resolver = {
      addresses: (name: string) => Promise.resolve([name]),
      services: () => Promise.resolve(records.map((each) => ({ host: each, port: 1 }))),
      cancel: () => undefined,
    };
    const settings = { seeds: [parseSeed("a.test") as Seed], seedsFile: null, seedsDnsServers: [] };
    finder = new SeedFinder(settings, { info: () => undefined, warn: () => undefined }, resolver);
    expect(await finder.look()).toHaveLength(SERVICE_RECORDS_MAX);
  });
});

it("concurrent DNS lookups of the same name share one query, and a later lookup starts a new query", async () => {
  const asked: PromiseWithResolvers<string>[] = [];
  const ask = once(() => {
    const answer = Promise.withResolvers<string>();
    asked.push(answer);
    return answer.promise;
  });
  const answers = [ask("a"), ask("a"), ask("b")];
  expect(asked).toHaveLength(2);
  asked[0].resolve("one");
  asked[1].reject(new Error("none"));
  expect(await Promise.all(answers.slice(0, 2))).toEqual(["one", "one"]);
  await expect(answers[2]).rejects.toThrow("none");
  void ask("a");
  void ask("b");
  expect(asked).toHaveLength(4);
});

describe("Seeds in a file", () => {
  let directory: string;
  let seedsFile: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "ferrite-seeds-"));
    seedsFile = join(directory, "seeds");
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const changed = (): Promise<void> =>
    new Promise((resolve) => {
      const end = finder.onChange(() => {
        end();
        resolve();
      });
    });

  it("are loaded when the file appears, and whenever it is overwritten or replaced by a rename or a symlink", async () => {
    find([], { seedsFile });
    expect(await finder.look()).toEqual([]);
    expect(finder.problem).toContain(`seeds-file ${seedsFile}`);
    const saves: readonly ((text: string) => void)[] = [
      (text) => writeFileSync(seedsFile, text),
      (text) => writeFileSync(seedsFile, text),
      (text) => {
        writeFileSync(join(directory, "new"), text);
        renameSync(join(directory, "new"), seedsFile);
      },
      (text) => {
        writeFileSync(join(directory, "..data"), text);
        symlinkSync("..data", join(directory, "link"));
        renameSync(join(directory, "link"), seedsFile);
      },
      // Overwrites the file that the symlink points to, and leaves the symlink itself unchanged.
      (text) => writeFileSync(join(directory, "..data"), text),
    ];
    for (const [index, save] of saves.entries()) {
      const change = changed();
      save(`# written by a template\r\n127.0.0.1:${index + 1}, 127.0.0.2:1 # two\n`);
      await change;
      expect(await finder.look()).toEqual([`127.0.0.1:${index + 1}`, "127.0.0.2:1"]);
      expect(finder.problem).toBeNull();
    }
  });

  it("are still loaded if another line of the file is invalid, and the invalid line is reported with its number", async () => {
    writeFileSync(seedsFile, "127.0.0.1:1\nnode1=127.0.0.2:1\n127.0.0.3:1\n");
    expect(await find([], { seedsFile }).look()).toEqual(["127.0.0.1:1", "127.0.0.3:1"]);
    expect(finder.problem).toContain('"node1=127.0.0.2:1" in line 2');
  });

  it.each([
    ["with a byte order mark and Windows line ends", Buffer.from("\uFEFF127.0.0.1:1\r\n")],
    [
      "as UTF-16, as Notepad and PowerShell write it",
      Buffer.from("\uFEFF127.0.0.1:1\r\n", "utf16le"),
    ],
    ["with spaces, tabs and empty lines", Buffer.from("\n\n \t127.0.0.1:1\u00a0 \n\n# none\n#\n")],
  ])("are read from a file %s", async (_how, bytes) => {
    writeFileSync(seedsFile, bytes);
    expect(await find([], { seedsFile }).look()).toEqual(["127.0.0.1:1"]);
    expect(finder.problem).toBeNull();
  });

  it.each([
    ["a directory", () => mkdirSync(seedsFile), /directory/i],
    ["a binary file", () => writeFileSync(seedsFile, Buffer.of(0x31, 0xff, 0x80)), /line 1|UTF-8/],
    [
      "a list in quotes",
      () => writeFileSync(seedsFile, '"127.0.0.1:1"\n'),
      /in line 1 is neither host:port/,
    ],
  ])("are not loaded from %s, and the reason is reported", async (_what, save, reason) => {
    save();
    expect(await find([], { seedsFile }).look()).toEqual([]);
    expect(finder.problem).toMatch(reason);
    expect(finder.problem).toContain(seedsFile);
  });

  it("are limited to FILE_SEEDS_MAX, and are not loaded at all if the file exceeds FILE_BYTES_MAX", async () => {
    const lines = Array.from({ length: FILE_SEEDS_MAX + 1 }, (_, i) => `127.0.0.${i}:1\n`);
    writeFileSync(seedsFile, lines.join(""));
    expect(await find([], { seedsFile }).look()).toHaveLength(FILE_SEEDS_MAX);
    expect(finder.problem).toContain(`more than ${FILE_SEEDS_MAX} seeds`);
    writeFileSync(seedsFile, `127.0.0.1:1\n${" ".repeat(FILE_BYTES_MAX)}`);
    expect(await finder.look()).toEqual([]);
    expect(finder.problem).toContain(`more than ${FILE_BYTES_MAX} bytes`);
  });
});
