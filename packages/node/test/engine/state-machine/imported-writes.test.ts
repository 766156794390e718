import { expect, it } from "vitest";
import { ColdMachine } from "./cold-machine.ts";

it("an import counts stream entries as read by their consumer group when Redis 7.0 replicates the read as XCLAIM", () => {
  const node = new ColdMachine();
  node.apply([1, 2, 3, 4, 5].map((id) => `XADD s ${id}-0 a b`));
  node.apply(["XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS s >"]);
  const claims = [2, 3].map((id) => `10 XCLAIM s g c 0 ${id}-0 FORCE JUSTID LASTID ${id}-0`);
  const requests = ["FERRITE.IMPORT BEGIN id", `FERRITE.IMPORT APPLY id 0 1 ${claims.join(" ")}`];
  expect(node.apply(requests)).toBe("+OK\r\n+OK\r\n");
  const { keyspace } = node.machine;
  keyspace.streams.open(keyspace.find(Buffer.from("s"), 0, 1, 0));
  keyspace.streams.group.openAt(0);
  expect(keyspace.streams.group.record.entriesRead).toBe(3);
});
