import { expect, it } from "vitest";
import { Asked } from "./asked.ts";

it("DUMP of a hash omits expired fields, and is null if all have expired", () => {
  let nowMs = 1_800_000_000_000;
  const asked = new Asked({ nowMs: () => nowMs });
  asked.ask("HSETEX k PX 10 FIELDS 1 early 1");
  asked.ask("HSETEX k PX 30 FIELDS 1 late 1");
  nowMs += 20;
  asked.send(["RESTORE", "copy", "0", Buffer.from(asked.ask("DUMP k") as string, "latin1")]);
  expect(asked.ask("HKEYS copy")).toEqual(["late"]);
  nowMs += 20;
  expect(asked.ask("DUMP k")).toBeNull();
});
