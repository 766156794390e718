import { describe, expect, it } from "vitest";
import { KeyAccess, Verdict } from "../src/access-request.ts";
import type { User } from "../src/compiled-user.ts";
import { createUserTable } from "../src/user-table.ts";
import { testCatalogue } from "./support/catalogue.ts";
import { request, type RequestWords } from "./support/requests.ts";

const catalogue = testCatalogue();
const { Read, Write, ReadWrite, None } = KeyAccess;

function userWith(...rules: string[]): User {
  const table = createUserTable(catalogue);
  const outcome = table.setUser("u", rules, 0);
  if (!outcome.ok) throw new Error(outcome.errorText);
  const user = table.get("u");
  if (user === undefined) throw new Error("the user is not there");
  return user;
}

function verdict(rules: readonly string[], words: RequestWords): Verdict {
  return userWith(...rules).check(request(catalogue, words));
}

describe("the permission check of a command", () => {
  it.each([
    [["+get", "+set", "~*"], "get", Verdict.Allowed],
    [["+get", "+set", "~*"], "del", Verdict.Command],
    [["+@all", "-@write", "~*"], "set", Verdict.Command],
    [["+@all", "-@dangerous", "+debug", "~*"], "debug", Verdict.Allowed],
    [["+@all", "-@dangerous", "+debug", "~*"], "keys", Verdict.Command],
    [["+client|list"], "client|list", Verdict.Allowed],
    [["+client|list"], "client|kill", Verdict.Command],
    [["+client", "-client|kill"], "client|kill", Verdict.Command],
    [["+@all", "-client", "+client|setname"], "client|setname", Verdict.Allowed],
    [["+@all", "-client", "+client|setname"], "client|list", Verdict.Command],
    // As in Redis, a category that includes a container command also includes its subcommands.
    [["+@slow"], "config|set", Verdict.Allowed],
    [["+@admin"], "config", Verdict.Command],
  ])("under the rules %j gives %s the verdict %i (F31, F32, F23)", (rules, command, expected) => {
    expect(verdict(rules, { command })).toBe(expected);
  });

  it("accepts a first argument that a rule such as +select|0 names, only on an exact, case-insensitive match", () => {
    const verdictFor = (firstArgument?: string): Verdict =>
      verdict(
        ["+select|0", "+select|Ten"],
        firstArgument === undefined ? { command: "select" } : { command: "select", firstArgument },
      );
    expect([
      verdictFor("0"),
      verdictFor("tEN"),
      verdictFor("1"),
      verdictFor("00"),
      verdictFor("0\0x"),
      verdictFor(""),
    ]).toEqual([
      Verdict.Allowed,
      Verdict.Allowed,
      Verdict.Command,
      Verdict.Command,
      Verdict.Command,
      Verdict.Command,
    ]);
    expect(verdictFor()).toBe(Verdict.Command);
  });

  it.each(["auth", "hello", "quit", "reset"])(
    "allows %s for every user unless a rule denies that command by name (S05, F5)",
    (command) => {
      expect(verdict([], { command })).toBe(Verdict.Allowed);
      expect(verdict(["+@all", "-@connection"], { command })).toBe(Verdict.Allowed);
      expect(verdict(["+@all", `-${command}`], { command })).toBe(Verdict.Command);
      expect(verdict([`-${command}`], { command })).toBe(Verdict.Command);
      expect(verdict([`-${command}`, `(~a +get)`], { command })).toBe(Verdict.Command);
      expect(verdict([`-${command}`, `+@connection`], { command })).toBe(Verdict.Allowed);
    },
  );

  it("in mayRun() passes if the user may run the command with at least some arguments (S20)", () => {
    const user = userWith("+get", "+select|0", "(+set ~x)", "-hello");
    const may = (name: string): boolean => user.mayRun(catalogue.find(name)?.id ?? -1);
    expect(["get", "select", "set", "auth", "hello", "del"].map(may)).toEqual([
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
  });
});

describe("the permission check of keys", () => {
  it.each([
    [["~a*"], "abc", ReadWrite, Verdict.Allowed],
    [["~a*"], "b", Read, Verdict.Key],
    [["%R~a*"], "abc", Read, Verdict.Allowed],
    [["%R~a*"], "abc", Write, Verdict.Key],
    [["%R~a*"], "abc", ReadWrite, Verdict.Key],
    [["%W~a*"], "abc", Write, Verdict.Allowed],
    [["%W~a*"], "abc", Read, Verdict.Key],
    // A read-only and a write-only pattern that differ do not add up: one pattern must allow both reading and writing.
    [["%R~a*", "%W~*c"], "abc", ReadWrite, Verdict.Key],
    [["%R~a*", "%W~a*"], "abc", ReadWrite, Verdict.Allowed],
    // For a key that is neither read nor written (as by EXISTS), any matching pattern is enough.
    [["%R~a*"], "abc", None, Verdict.Allowed],
    [["%W~a*"], "abc", None, Verdict.Allowed],
    [["%W~a*"], "b", None, Verdict.Key],
    [["~*"], "", ReadWrite, Verdict.Allowed],
    [["%R~*"], "", Read, Verdict.Key],
    [[], "x", Read, Verdict.Key],
    [["~"], "", Read, Verdict.Allowed],
  ])(
    "under the rules %j gives the key %j with access mode %i the verdict %i (F21, F36)",
    (rules, key, access, expected) => {
      expect(verdict(["+get", ...rules], { command: "get", keys: [key], access: [access] })).toBe(
        expected,
      );
    },
  );

  it("handles keys that contain newlines, NUL bytes and invalid UTF-8 (D10)", () => {
    const key = "app:\n\0\xff\xfe";
    expect(verdict(["+get", "~app:*"], { command: "get", keys: [key] })).toBe(Verdict.Allowed);
    expect(verdict(["+get", "~app:????"], { command: "get", keys: [key] })).toBe(Verdict.Allowed);
    expect(verdict(["+get", "~app:?"], { command: "get", keys: [key] })).toBe(Verdict.Key);
  });

  it("allows a command that reads all keys only if one selector grants both the command and read access to all keys", () => {
    const all = { command: "get", keys: [""], access: [KeyAccess.ReadAll] };
    expect(verdict(["+get", "~*"], all)).toBe(Verdict.Allowed);
    expect(verdict(["+get", "%R~*"], all)).toBe(Verdict.Allowed);
    expect(verdict(["+get", "%W~*"], all)).toBe(Verdict.Key);
    expect(verdict(["+get", "~a*"], all)).toBe(Verdict.Key);
    expect(verdict(["+get", "~a*", "(+set ~*)"], all)).toBe(Verdict.Key);
  });

  it("requires access to all keys when the keys of a command cannot be determined (S07)", () => {
    const unknown = { command: "get", keys: [""], access: [KeyAccess.Unknown] };
    expect(verdict(["+get", "~*"], unknown)).toBe(Verdict.Allowed);
    expect(verdict(["+get", "~", "~a*", "%RW~?*"], unknown)).toBe(Verdict.Key);
  });

  it("reports the index of the first denied key in a multi-key command", () => {
    const user = userWith("+mget", "~a");
    expect(user.check(request(catalogue, { command: "mget", keys: ["a", "a", "b", "c"] }))).toBe(
      Verdict.Key,
    );
    expect(user.deniedIndex).toBe(2);
  });
});

describe("the permission check of channels", () => {
  const channels = (names: string[], channelsArePatterns = false): RequestWords => ({
    command: channelsArePatterns ? "psubscribe" : "subscribe",
    channels: names,
    channelsArePatterns,
  });

  it.each([
    [["&news.*"], ["news.a"], false, Verdict.Allowed],
    [["&news.*"], ["news.a", "other"], false, Verdict.Channel],
    [["allchannels"], ["other"], false, Verdict.Allowed],
    // A PSUBSCRIBE pattern must equal the rule's pattern literally. A pattern that merely matched the rule could cover channels
    // that the rule denies.
    [["&news.*"], ["news.*"], true, Verdict.Allowed],
    [["&news.*"], ["news.a*"], true, Verdict.Channel],
    [["&*"], ["*"], true, Verdict.Allowed],
    [[], ["x"], false, Verdict.Channel],
  ])(
    "under the rules %j gives a subscription to %j (PSUBSCRIBE: %s) the verdict %i (F39)",
    (rules, names, arePatterns, expected) => {
      expect(verdict(["+@pubsub", ...rules], channels(names, arePatterns))).toBe(expected);
      const user = userWith("+@pubsub", ...rules);
      const allSubscribed = names.every((name) =>
        user.maySubscribe(Buffer.from(name, "latin1"), arePatterns),
      );
      expect(allSubscribed).toBe(expected === Verdict.Allowed);
    },
  );
});

describe("the permission check of a user with selectors", () => {
  const rules = ["+@read", "~a*", "(~b* +set)", "(%R~c* +get &x +subscribe)"];
  it.each([
    ["get", "a1", Read, Verdict.Allowed],
    ["set", "b1", Write, Verdict.Allowed],
    ["get", "c1", Read, Verdict.Allowed],
    // One selector allows the command and another allows the key, but none allows both.
    ["set", "a1", Write, Verdict.Key],
    ["get", "b1", Read, Verdict.Key],
    ["del", "b1", Write, Verdict.Command],
  ])(
    "gives the command %s on the key %s with access mode %i the verdict %i (F30)",
    (command, key, access, expected) => {
      expect(verdict(rules, { command, keys: [key], access: [access] })).toBe(expected);
    },
  );

  it("reports, when all selectors deny a request, the denial of the selector that got furthest through the command, keys and channels, as Redis does", () => {
    const user = userWith("+mget", "~a", "(+mget ~a ~b)", "(+set ~a)");
    expect(user.check(request(catalogue, { command: "mget", keys: ["a", "b", "c"] }))).toBe(
      Verdict.Key,
    );
    expect(user.deniedIndex).toBe(2);
    const subscriber = userWith("~a", "(+get)", "(+subscribe &x)");
    expect(subscriber.check(request(catalogue, { command: "subscribe", channels: ["y"] }))).toBe(
      Verdict.Channel,
    );
  });
});

describe("an unrestricted user", () => {
  it("is one whose root rules, or one of whose selectors, allow all commands, keys and channels", () => {
    expect(userWith("+@all", "~*", "&*").isUnrestricted).toBe(true);
    expect(userWith("(+@all ~* &*)").isUnrestricted).toBe(true);
    expect(userWith("+@fast", "+@slow", "~*", "&*").isUnrestricted).toBe(true);
    for (const less of [["-get"], ["-auth"], ["resetkeys", "%R~*"], ["resetchannels"]]) {
      expect(userWith("+@all", "~*", "&*", ...less).isUnrestricted).toBe(false);
    }
  });
});
