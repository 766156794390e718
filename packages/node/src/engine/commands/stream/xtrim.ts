import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStream } from "./open-stream.ts";
import { TrimOptions } from "./trim-options.ts";
import { trimCost } from "./costs.ts";
import { POLICY_ARGUMENT, trimStream } from "./references.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XTRIM key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED] */
export const xtrim: WriteCommand = {
  kind: "write",
  name: "xtrim",
  summary: "Removes the oldest entries of a stream",
  complexity: "O(N) where N is the number of entries removed, with a small constant",
  since: "5.0.0",
  group: "stream",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [
    KEY,
    {
      name: "trim",
      type: "block",
      arguments: [
        {
          name: "strategy",
          type: "oneof",
          arguments: [
            { name: "maxlen", type: "pure-token", token: "MAXLEN" },
            { name: "minid", type: "pure-token", token: "MINID", since: "6.2.0" },
          ],
        },
        {
          name: "operator",
          type: "oneof",
          flags: ["optional"],
          arguments: [
            { name: "equal", type: "pure-token", token: "=" },
            { name: "approximately", type: "pure-token", token: "~" },
          ],
        },
        { name: "threshold", type: "string" },
        { name: "count", type: "integer", token: "LIMIT", since: "6.2.0", flags: ["optional"] },
      ],
    },
    POLICY_ARGUMENT,
  ],
  history: [["6.2.0", "Added the `MINID` and `LIMIT` options."]],
  tips: ["nondeterministic_output"],
  cost: trimCost(false),
  run: runXtrim,
};

function runXtrim(context: WriteContext): void {
  const { keyspace, reply } = context;
  const options = new TrimOptions(context, false);
  const problem = options.read();
  if (problem !== null) return reply.error(problem);
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  const { streams } = keyspace;
  const trimmed =
    ref === 0 || options.trim === null ? 0 : trimStream(streams, options.trim, options.policy);
  // A row whose entries were all deleted before goes without being counted.
  if (ref !== 0) streams.close();
  if (trimmed > 0) context.changed(1, KeyEvent.Stream, "xtrim");
  reply.integer(trimmed);
}
