import { expect, it } from "vitest";
import { KeyspaceClient } from "./keyspace-client.ts";

it("DUMP of a hash omits expired fields, and is null if all have expired", () => {
  let nowMs = 1_800_000_000_000;
  const client = new KeyspaceClient({ nowMs: () => nowMs });
  client.ask("HSETEX k PX 10 FIELDS 1 early 1");
  client.ask("HSETEX k PX 30 FIELDS 1 late 1");
  nowMs += 20;
  client.send(["RESTORE", "copy", "0", Buffer.from(client.ask("DUMP k") as string, "latin1")]);
  expect(client.ask("HKEYS copy")).toEqual(["late"]);
  nowMs += 20;
  expect(client.ask("DUMP k")).toBeNull();
});
