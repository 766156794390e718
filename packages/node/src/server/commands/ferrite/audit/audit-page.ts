/** Helpers for the FERRITE.AUDIT subcommands that return records. */
import type { AuditLogView, AuditPage } from "../../../../security/audit/audit-log-view.ts";
import type { LaterContext } from "../../edge-command.ts";
import type { Unblock } from "../../../../security/client/client-view.ts";
import { NOT_AN_INTEGER } from "../../../../engine/commands/error-texts.ts";
import { parseSmallInteger } from "../../../../engine/commands/arguments/integer.ts";

/** Starts a read and may return a function that cancels it. A slow file read blocks only the requesting connection. */
type Ask = (log: AuditLogView, done: (page: AuditPage) => void) => (() => void) | void;

/** Reads the audit log and replies with its records, each as the JSON line that the file contains. */
export function replyPage(context: LaterContext, ask: Ask, unblock?: Unblock): void {
  const { client, reply, server } = context;
  const { log } = server.audit;
  if (log === undefined) return reply.error("ERR the audit log is disabled on this node");
  log.readBy(client);
  const state = { isOver: false };
  let waiting: { resume(): void } | null = null;
  const cancel = ask(log, (page) => {
    if (state.isOver) return;
    state.isOver = true;
    writePage(context, page);
    waiting?.resume();
  });
  const giveUp = (): void => {
    state.isOver = true;
    cancel?.();
  };
  if (!state.isOver) waiting = context.defer(giveUp, unblock);
}

function writePage({ reply }: LaterContext, page: AuditPage): void {
  if (!page.ok) return reply.error(page.errorText);
  reply.array(page.lines.length);
  for (const line of page.lines) reply.bulkRange(line, 0, line.length - 1);
}

type Range = Readonly<Record<"min" | "max", number>>;

/** Returns argument `index` as an integer within `range`, or null after an error reply. */
export function readCount(
  { argv, reply }: Pick<LaterContext, "argv" | "reply">,
  index: number,
  range: Range,
): number | null {
  const value = parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  if (value >= range.min && value <= range.max) return value;
  reply.error(NOT_AN_INTEGER);
  return null;
}

export const SEQUENCE_RANGE: Range = { min: 0, max: Number.MAX_SAFE_INTEGER };

/** A count above the limit of one reply (security/audit/limits.ts) is not an error; the reply is just shorter. */
export const COUNT_RANGE: Range = { min: 1, max: Number.MAX_SAFE_INTEGER };

export const COUNT_DEFAULT = 1000;
