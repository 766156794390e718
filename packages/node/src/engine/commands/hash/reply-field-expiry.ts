/** What HTTL, HPTTL, HEXPIRETIME and HPEXPIRETIME answer. */
import type { KeyContext } from "../command.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";
import { forEachNamedField, NO_EXPIRY } from "./named-fields.ts";
import { openHashToRead } from "./open-hash.ts";

/** When fields expire. Seconds are rounded up, unlike those of keys. */
export function replyFieldExpiry(context: KeyContext, { unit, origin }: ExpiryForm): void {
  if (!openHashToRead(context)) return;
  const { keyspace, nowMs } = context;
  forEachNamedField(context, () => {
    const { deadlineMs } = keyspace.hashes;
    if (deadlineMs === 0) return NO_EXPIRY;
    const timeMs = origin === "epoch" ? deadlineMs : deadlineMs - Math.floor(nowMs);
    return unit === "milliseconds" ? timeMs : Math.ceil(timeMs / 1000);
  });
}
