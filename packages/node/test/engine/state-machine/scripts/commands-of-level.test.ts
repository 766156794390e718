import { expect, it } from "vitest";
import { createCommandTable } from "../../../../src/engine/commands/all-commands.ts";
import { LEVEL_0_1 } from "../../../../src/engine/feature-level.ts";
import { Argv } from "../../../../src/engine/resp/argv.ts";
import { Decoder } from "../../../../src/engine/resp/decoder.ts";
import { encodeRequest } from "../../../../src/engine/resp/multibulk.ts";
import { CommandsOfLevel } from "../../../../src/engine/state-machine/scripts/commands-of-level.ts";

it("Scripts find a command when all members of the cluster know it", () => {
  let level = LEVEL_0_1 - 1;
  const commands = new CommandsOfLevel(createCommandTable(), () => level);
  const namesOf = (...words: readonly string[]): readonly (string | undefined)[] => {
    const request = encodeRequest(words);
    const argv = new Argv();
    new Decoder().decode(request, 0, request.length, argv);
    return [commands.lookup(argv), commands.lookupWrite(argv), commands.resolve(argv)].map(
      (command) => command?.name,
    );
  };
  const vadd = ["VADD", "v", "VALUES", "1", "1", "a"];
  expect(namesOf(...vadd)).toEqual([undefined, undefined, undefined]);
  expect(namesOf("SET", "k", "v")).toEqual(["set", "set", "set"]);
  level = LEVEL_0_1;
  expect(namesOf(...vadd)).toEqual(["vadd", "vadd", "vadd"]);
  expect(namesOf("VCARD", "v")).toEqual(["vcard", undefined, "vcard"]);
});
