import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { lockEndMs, ownLock } from "./held-lock.ts";
import { firstKey, NOT_A_COUNT } from "./own-key.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

const NOT_HELD = "DISTLOCK lock does not exist or has expired";

/** EXTEND key owner milliseconds */
export const extend: WriteCommand = {
  kind: "write",
  name: "extend",
  summary: "Sets a new time to live on a lock that the caller holds",
  complexity: "O(1)",
  since: "1.0.0",
  group: "ferrite",
  arity: 4,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: firstKey("RW", "access", "update"),
  arguments: [KEY, { name: "owner", type: "string" }, { name: "milliseconds", type: "integer" }],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: runExtend,
};

function runExtend(context: WriteContext): void {
  const { keyspace, reply } = context;
  const endMs = lockEndMs(context, 3);
  if (endMs === null) return reply.error(NOT_A_COUNT);
  const ref = ownLock(context);
  if (ref === null) return;
  if (ref === 0) return reply.error(NOT_HELD);
  keyspace.setExpireAt(ref, endMs);
  context.changed(1, KeyEvent.Generic, "expire");
  reply.integer(1);
}
