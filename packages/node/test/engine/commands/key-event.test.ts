import { expect, it } from "vitest";
import { printEventClasses, readEventClasses } from "../../../src/engine/commands/key-event.ts";
import { eventClasses } from "../../../src/config/kinds/value-kinds.ts";

it.each([
  ["Egx", "gxE"],
  ["KEA", "AKE"],
  ["AnKm", "AKm"],
  ["nmdKg", "gdnKm"],
  ["g$lshzxetd", "A"],
  ["", ""],
])("notify-keyspace-events %j is shown as %j", (text, shown) => {
  expect(printEventClasses(readEventClasses(text)!)).toBe(shown);
});

it("notify-keyspace-events refuses an unknown letter, and a valid value stays the same when it is formatted for a configuration file and parsed again", () => {
  expect(readEventClasses("KQ")).toBeNull();
  const [line] = eventClasses.fileLines!(readEventClasses("AnK")!);
  expect(readEventClasses(line)).toBe(readEventClasses("AnK"));
});
