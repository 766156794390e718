import { StreamId } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { NO_SUCH_KEY } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { idempotentRecordCost } from "./costs.ts";
import { openStream } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { IDEMPOTENT_ID_BYTES_MAX } from "./trim-options.ts";

const entryId = new StreamId();
const knownId = new StreamId();

export const xidmprecord: WriteCommand = write("xidmprecord", "stream", {
  summary: "Records the idempotent ID of an existing stream entry, as a replica does",
  differs: "a producer ID or idempotent ID is limited to 1,024 bytes",
  since: "8.6.2",
  needsLevel: LEVEL_0_5,
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key pid iid stream-id",
  cost: idempotentRecordCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { streams } = keyspace;
    if (!parseId(context, 4, entryId)) return undefined;
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return undefined;
    if (ref === 0) return reply.error(NO_SUCH_KEY);
    const [producer, id] = [argv.bytes(2), argv.bytes(3)];
    if (producer.length === 0) return reply.error("ERR producer ID must be non-empty");
    if (id.length === 0) return reply.error("ERR idempotent ID must be non-empty");
    if (Math.max(producer.length, id.length) > IDEMPOTENT_ID_BYTES_MAX)
      return reply.error(`ERR an ID has at most ${IDEMPOTENT_ID_BYTES_MAX} bytes`);
    if (!streams.has(entryId)) return reply.error("ERR No such message in stream");
    const nowMs = context.importedAtMs ?? context.nowMs;
    if (streams.idempotentIds.find(producer, id, nowMs, knownId)) {
      if (knownId.compare(entryId) === 0) return reply.ok();
      // The source of an import may have forgotten the ID sooner.
      if (context.importedAtMs === undefined)
        return reply.error("ERR IID already exists for this producer with a different stream ID");
    }
    streams.idempotentIds.remember(producer, id, nowMs, entryId);
    streams.close();
    context.happened(1, KeyEvent.Silent, "xidmprecord");
    context.effects?.addRequest();
    return reply.ok();
  },
});
