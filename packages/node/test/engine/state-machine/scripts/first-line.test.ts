import { describe, expect, it } from "vitest";
import {
  readLibrary,
  readScript,
} from "../../../../src/engine/state-machine/scripts/first-line.ts";

describe("the first line of a script", () => {
  it.each([
    ["return 1", { flags: null, code: "return 1" }],
    ["#!lua\nreturn 1", { flags: 0, code: "\nreturn 1" }],
    ["#!lua flags=no-writes,allow-oom\n", { flags: 3, code: "\n" }],
    ['#!lua "flags=no-writes" flags=allow-stale\nx', { flags: 5, code: "\nx" }],
    ["#!lua flags=\n", { flags: 0, code: "\n" }],
    ["#!lua", "Invalid script shebang"],
    ["#!lua\0\nreturn 1", "Invalid script shebang"],
    ["#!lua 'x\n", "Invalid engine in script shebang"],
    ["#!Lua\n", "Unexpected engine in script shebang: #!Lua"],
    ["#!lua name=x\n", "Unknown lua shebang option: name=x"],
    ["#!lua flags=no-writes,\n", "Unexpected flag in script shebang: "],
    ["#!lua flags=No-Writes\n", "Unexpected flag in script shebang: No-Writes"],
  ])("is parsed or rejected as expected in %j", (text, facts) => {
    expect(readScript(text)).toEqual(facts);
  });
});

describe("the first line of a library", () => {
  it.each([
    ["#!lua name=a\nx", { name: "a", engine: "lua", code: "\nx" }],
    ["#!js NAME=b\n", { name: "b", engine: "js", code: "\n" }],
    ["x", "Missing library metadata"],
    ["\xef\xbb\xbf#!lua name=a\nx", expect.stringContaining("starts with a byte order mark")],
    ["\xff\xfe#\0!\0", expect.stringContaining("starts with a byte order mark")],
    ["#!lua name=a", "Invalid library metadata"],
    ["#!lua\n", "Library name was not given"],
    ["#!lua name=a b\n", "Invalid metadata value given: b"],
    ["#!lua name=a name=b\n", "Invalid metadata value, name argument was given multiple times"],
  ])("is parsed or rejected as expected in %j", (text, facts) => {
    expect(readLibrary(text)).toEqual(facts);
  });
});
