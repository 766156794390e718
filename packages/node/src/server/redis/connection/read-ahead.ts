/** The lookahead for a client's pipeline of reads. One serves all connections, because each clears it before and after it decodes. */
import type { Decoder } from "../../../engine/resp/decoder.ts";
import { Lookahead } from "../../../engine/state-machine/lookahead.ts";
import type { ClientStream } from "../client/client-stream.ts";

export const lookahead: Lookahead = new Lookahead();

/** Prefetches for the next requests, because a read is usually followed by reads. Returns the offset up to which it has looked. */
export function readAhead(
  client: ClientStream,
  { isInline, isSkipping, refusalText, limits }: Decoder,
  buffer: Buffer,
  from: number,
  to: number,
): number {
  if (client.lastCommand?.kind !== "read" || client.user === null) return from;
  // The lookahead parses requests in place of the client's decoder, so that decoder must have no state that would go
  // stale.
  if (isInline || isSkipping || refusalText !== null) return from;
  const { prefetcher } = client.host.view.replica.keyspace;
  return lookahead.readRequests(prefetcher, buffer, from, to, limits);
}
