/**
 * S01: a command touches only the keys that the ACL check saw. Every read and write command runs with random arguments on an
 * instrumented keyspace. Each key that it touches, changes or reveals must have been checked for that kind of access.
 */
import { KeyAccess } from "@ferrite/acl";
import { Keyspace, type ByteRange, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { array, assert, constantFrom, property } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  newAccessRequest,
  AccessRequestFiller,
} from "../../../src/security/authorization/request-filler.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { commandCatalogue } from "../../../src/engine/commands/registry/catalogue.ts";
import type {
  CommandArgument,
  ReadCommand,
  WriteCommand,
  WriteContext,
} from "../../../src/engine/commands/command.ts";
import { Computations } from "../../../src/engine/commands/computations.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { scriptsOver } from "../../engine/commands/own-scripts.ts";
import { SearchIndexes } from "../../../src/engine/commands/search-indexes.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

type KeyCommand = ReadCommand | WriteCommand;

/** These commands act on the whole keyspace, so they have no keys to check. test/e2e/tenants shows which keys they reach. */
const WHOLE_KEYSPACE = new Set([
  "keys",
  "scan",
  "randomkey",
  "dbsize",
  "flushdb",
  "flushall",
  "ferrite.delete",
]);
const KEYS = ["alpha", "beta", "gamma", "delta", "epsilon"];
const NOW_MS = 1_700_000_000_000;

const table = createCommandTable();
const filler = new AccessRequestFiller(commandCatalogue(table));

/** Records which keys were touched and which were changed. */
class WatchedKeyspace {
  readonly touched = new Set<string>();
  readonly changed = new Set<string>();
  readonly api: KeyspaceApi;
  readonly #keyOf = new Map<EntryRef, string>();

  constructor(inner: Keyspace) {
    const text = (buffer: Uint8Array, start: number, end: number): string =>
      Buffer.from(buffer.subarray(start, end)).toString("latin1");
    const found = (key: string, ref: EntryRef): EntryRef => {
      this.touched.add(key);
      if (ref !== 0) this.#keyOf.set(ref, key);
      return ref;
    };
    const change = (key: string, ref: EntryRef): EntryRef => {
      this.changed.add(key);
      return found(key, ref);
    };
    const changeRef = (before: EntryRef, after: EntryRef): EntryRef =>
      change(this.#keyOf.get(before) ?? "?", after);
    const watched: Partial<KeyspaceApi> = {
      find: (buffer, start, end, nowMs) =>
        found(text(buffer, start, end), inner.find(buffer, start, end, nowMs)),
      setString: (key: ByteRange, value, options) =>
        change(text(key.buffer, key.start, key.end), inner.setString(key, value, options)),
      setStringFast: (...all) => change(text(all[0], all[1], all[2]), inner.setStringFast(...all)),
      resizeString: (ref, length) => changeRef(ref, inner.resizeString(ref, length)),
      setExpireAt: (ref, atMs) => changeRef(ref, inner.setExpireAt(ref, atMs)),
      remove: (buffer, start, end, nowMs) => {
        change(text(buffer, start, end), 0);
        return inner.remove(buffer, start, end, nowMs);
      },
      copyTo: (ref, to, nowMs) =>
        change(text(to.buffer, to.start, to.end), inner.copyTo(ref, to, nowMs)),
    };
    const sortedSets = watchMake(inner.sortedSets, (key) =>
      change(text(key.buffer, key.start, key.end), 0),
    );
    this.api = new Proxy<KeyspaceApi>(inner, {
      get: (target, name) => {
        const own = watched[name as keyof KeyspaceApi];
        if (own !== undefined) return own;
        if (name === "sortedSets") return sortedSets;
        const value: unknown = Reflect.get(target, name, target);
        return typeof value === "function" ? (value.bind(target) as unknown) : value;
      },
      set: (target, name, value) => Reflect.set(target, name, value, target),
    });
  }
}

/** Reports each key under which `collections` creates a collection. */
function watchMake<Collections extends { make(key: ByteRange, nowMs: number): EntryRef }>(
  collections: Collections,
  notify: (key: ByteRange) => void,
): Collections {
  return new Proxy<Collections>(collections, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== "function") return value;
      if (name !== "make") return value.bind(target) as unknown;
      return (key: ByteRange, nowMs: number): EntryRef => {
        notify(key);
        return target.make(key, nowMs);
      };
    },
  });
}

function keyCommands(): KeyCommand[] {
  const all = table.commands.flatMap((spec) =>
    spec.kind === "container" ? [...spec.subcommands] : [spec],
  );
  return all.filter(
    (spec): spec is KeyCommand =>
      (spec.kind === "read" || spec.kind === "write") && !WHOLE_KEYSPACE.has(spec.name),
  );
}

/** Every literal token in the command's arguments. */
function tokensOf(argument: CommandArgument): string[] {
  const own = argument.token === undefined ? [] : [argument.token];
  const pure = argument.type === "pure-token" ? [argument.name] : [];
  return [...own, ...pure, ...(argument.arguments ?? []).flatMap(tokensOf)];
}

function toArgv(words: readonly string[]): Argv {
  const argv = new Argv();
  argv.reset(Buffer.from(words.join(" "), "latin1"));
  let at = 0;
  for (const word of words) {
    argv.push(at, at + word.length);
    at += word.length + 1;
  }
  return argv;
}

/** Shared by all commands, because creating a keyspace takes much longer than most commands. */
const keyspace = new Keyspace({ hashSeed: 7 });

function refill(): void {
  const names: Buffer[] = [];
  keyspace.scanAll(0n, Infinity, 0, (ref) => {
    const start = keyspace.keyStart(ref);
    const name = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
    names.push(Buffer.from(name));
  });
  for (const database of [0, 1, 2]) {
    keyspace.database = database;
    for (const name of names) keyspace.remove(name, 0, name.length, 0);
  }
  keyspace.database = 0;
  expect(keyspace.size).toBe(0);
  keyspace.makeRoom();
  // The last key is not created, so that commands also meet a missing key. Each value names its key, so that it can be spotted in
  // replies.
  for (const key of KEYS.slice(0, -1)) {
    const bytes = Buffer.from(`${key}VALUE-${key}`);
    const keyRange = { buffer: bytes, start: 0, end: key.length };
    const value = { buffer: bytes, start: key.length, end: bytes.length };
    keyspace.setString(keyRange, value, { expireAtMs: 0, nowMs: NOW_MS });
  }
}

interface CheckedKeys {
  readonly any: ReadonlySet<string>;
  readonly read: ReadonlySet<string>;
  readonly write: ReadonlySet<string>;
}

function checkedKeys(command: KeyCommand, argv: Argv, using: AccessRequestFiller): CheckedKeys {
  const request = newAccessRequest();
  using.fill(command, argv, 0, request);
  const rights = { any: new Set<string>(), read: new Set<string>(), write: new Set<string>() };
  for (let index = 0; index < request.keyCount; index++) {
    const key = Buffer.from(
      request.buffer.subarray(request.keyStarts[index], request.keyEnds[index]),
    ).toString("latin1");
    rights.any.add(key);
    if ((request.keyAccess[index] & KeyAccess.Read) !== 0) rights.read.add(key);
    if ((request.keyAccess[index] & KeyAccess.Write) !== 0) rights.write.add(key);
  }
  return rights;
}

function run(command: KeyCommand, argv: Argv): { touched: WatchedKeyspace; reply: string } {
  refill();
  const touched = new WatchedKeyspace(keyspace);
  const reply = new RespReply();
  const context: WriteContext = {
    featureLevel: FEATURE_LEVEL_MAX,
    changed: () => undefined,
    happened: () => undefined,
    allWillChange: () => undefined,
    allChanged: () => undefined,
    exchanged: () => undefined,
    argv,
    reply,
    keyspace: touched.api,
    nowMs: NOW_MS,
    nowMicroseconds: () => NOW_MS * 1000,
    random: () => 0.5,
    userId: 0,
    lacksMemory: false,
    // Created on demand, because few commands need it and it is slow to create.
    get scripts() {
      return scriptsOver(table, keyspace);
    },
    outlet: null,
    computations: new Computations(),
    searchIndexes: new SearchIndexes(sha1),
    changeNumber: 1,
  };
  command.run(context);
  return { touched, reply: reply.takePending().toString("latin1") };
}

/** Runs the command, and returns its key accesses that the ACL check did not cover. */
function violations(command: KeyCommand, argv: Argv, using = filler): string[] {
  const checked = checkedKeys(command, argv, using);
  const { touched, reply } = run(command, argv);
  const found: string[] = [];
  for (const key of touched.touched) if (!checked.any.has(key)) found.push(`touched ${key}`);
  for (const key of touched.changed) if (!checked.write.has(key)) found.push(`changed ${key}`);
  for (const key of KEYS) {
    if (reply.includes(`VALUE-${key}`) && !checked.read.has(key)) found.push(`told ${key}`);
  }
  return found;
}

describe("a command touches only the keys that the ACL check covers", () => {
  it("and this test detects a command whose key specification omits a key", () => {
    const copy = table.byName("copy") as WriteCommand;
    const [source] = copy.keySpecs;
    const argv = toArgv(["copy", "alpha", "epsilon"]);
    expect(violations(copy, argv)).toEqual([]);
    // This variant of COPY lacks the key specification for its destination.
    const faultyCopy: WriteCommand = { ...copy, keySpecs: [source] };
    const numbered = new AccessRequestFiller({ ...commandCatalogue(table), idOf: () => 0 });
    expect(violations(faultyCopy, argv, numbered)).toEqual(["touched epsilon", "changed epsilon"]);
  });

  for (const command of keyCommands()) {
    it(`${command.name} touches only checked keys, with the checked kind of access (S01)`, async () => {
      const words = constantFrom(
        ...KEYS,
        "0",
        "1",
        "2",
        "-1",
        "100",
        "x",
        ...new Set(command.arguments.flatMap(tokensOf)),
      );
      const name = command.name.split("|");
      // Allows more than six arguments if the command's arity requires it, as for GEOSEARCHSTORE. Otherwise such a command would
      // never run.
      const maxLength = Math.max(6, Math.abs(command.arity));
      let ran = 0;
      await assert(
        property(array(words, { minLength: 0, maxLength }), (rest) => {
          const argv = toArgv([...name, ...rest]);
          if (table.lookup(argv) !== command) return;
          ran++;
          expect(violations(command, argv)).toEqual([]);
        }),
        { numRuns: scaled(300), seed: 42 },
      );
      expect(ran).toBeGreaterThan(0);
    });
  }
});
