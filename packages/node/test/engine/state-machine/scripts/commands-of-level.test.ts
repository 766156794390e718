import { expect, it } from "vitest";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import {
  LEVEL_0_1,
  LEVEL_0_2,
  LEVEL_0_3,
  LEVEL_0_4,
} from "../../../../src/engine/feature-level.ts";
import { Argv } from "../../../../src/engine/resp/argv.ts";
import { Decoder } from "../../../../src/engine/resp/decoder.ts";
import { encodeRequest } from "../../../../src/engine/resp/multibulk.ts";
import { CommandsOfLevel } from "../../../../src/engine/state-machine/scripts/scripts.ts";

it("Scripts can call a command only when all members support it", () => {
  let level = LEVEL_0_1;
  const commands = new CommandsOfLevel(createCommandTable(), () => level);
  const namesOf = (...words: readonly string[]): readonly (string | undefined)[] => {
    const request = encodeRequest(words);
    const argv = new Argv();
    new Decoder().decode(request, 0, request.length, argv);
    return [commands.lookup(argv), commands.lookupWrite(argv), commands.resolve(argv)].map(
      (command) => command?.name,
    );
  };
  const newer = ["JSON.SET", "v", "$", "1"];
  expect(namesOf(...newer)).toEqual([undefined, undefined, undefined]);
  expect(namesOf("SET", "k", "v")).toEqual(["set", "set", "set"]);
  level = LEVEL_0_2;
  expect(namesOf(...newer)).toEqual(["json.set", "json.set", "json.set"]);
  expect(namesOf("JSON.GET", "v")).toEqual(["json.get", undefined, "json.get"]);
});

it("A script of an older level sees a command's former arity", () => {
  const request = encodeRequest(["COMMAND", "GETKEYS", "PING"]);
  const argv = new Argv();
  new Decoder().decode(request, 0, request.length, argv);
  const at = (level: number) => new CommandsOfLevel(createCommandTable(), () => level);
  expect(at(LEVEL_0_3).lookup(argv)).toBeNull();
  expect(at(LEVEL_0_3).resolve(argv)?.name).toBe("command|getkeys");
  expect(at(LEVEL_0_4).lookup(argv)?.name).toBe("command|getkeys");
});
