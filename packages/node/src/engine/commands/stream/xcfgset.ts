import { LEVEL_0_2 } from "../../feature-level.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { integerAt } from "../arguments/integer.ts";
import { NO_SUCH_KEY, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { idempotencyResetCost } from "./costs.ts";
import { openStream } from "./open-stream.ts";

export const xcfgset: WriteCommand = write("xcfgset", "stream", {
  summary: "Sets how many idempotent IDs a stream remembers, and for how long",
  complexity: "O(N) for the N idempotent IDs that a change discards",
  since: "8.6.0",
  needsLevel: LEVEL_0_2,
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key [IDMP-DURATION idmp-duration:integer] [IDMP-MAXSIZE idmp-maxsize:integer]",
  cost: idempotencyResetCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.error(NO_SUCH_KEY);
    if (argv.count === 2) return reply.error("ERR At least one parameter must be specified");
    const given: (number | undefined)[] = [];
    for (let index = 2; index < argv.count; index += 2) {
      const option = IDEMPOTENCY_SETTINGS.findIndex(({ name }) => argv.isWord(index, name));
      if (option < 0 || index + 1 === argv.count) return reply.error(SYNTAX_ERROR);
      const { name, max, unit } = IDEMPOTENCY_SETTINGS[option];
      if (given[option] !== undefined) return reply.error(`ERR ${name} specified multiple times`);
      const value = integerAt(argv, index + 1);
      if (Number.isNaN(value)) return reply.error(NOT_AN_INTEGER);
      if (value < 1 || value > max)
        return reply.error(`ERR ${name} must be between 1 and ${max} ${unit}`);
      given[option] = value;
    }
    const { streams } = keyspace;
    const { durationSeconds, idsPerProducerMax } = streams.idempotentIds.summary();
    const [seconds = durationSeconds, ids = idsPerProducerMax] = given;
    if (seconds !== durationSeconds || ids !== idsPerProducerMax) {
      streams.idempotentIds.reset(seconds, ids);
      streams.close();
      context.happened(1, KeyEvent.Silent, "xcfgset");
      context.effects?.addRequest();
    }
    reply.ok();
  },
});

export const IDEMPOTENCY_SETTINGS: readonly {
  readonly name: string;
  readonly max: number;
  readonly unit: string;
}[] = [
  { name: "IDMP-DURATION", max: 86_400, unit: "seconds" },
  { name: "IDMP-MAXSIZE", max: 10_000, unit: "entries" },
];
