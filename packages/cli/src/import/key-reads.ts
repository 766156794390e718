/** Reads facts about keys, for a copy or a comparison. */
import type { Requester } from "../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import { keyText } from "../terminal/key-text.ts";
import { keyOfRequest, type Request } from "./key-request.ts";
import { accepted } from "./sessions.ts";

/** The number of elements from which the servers estimate the size of a collection. */
const SIZE_SAMPLES = "1000";

/**
 * The replies include only errors about one key, which has moved, has changed or cannot be dumped.
 * @throws CliError if the side refuses a command, which must not be mistaken for a missing or different key
 */
export async function readAll(
  side: Requester,
  requests: readonly Request[],
): Promise<readonly RespValue[]> {
  const replies = await side.ask(requests);
  for (const [at, reply] of replies.entries()) {
    const [command] = requests[at];
    if (!(reply instanceof RespError) || isRedirect(reply) || isAboutKey(command, reply)) continue;
    accepted(side, `${command as string} of ${keyText(keyOfRequest(requests[at]))}`, reply);
  }
  return replies;
}

export function isRedirect(reply: RespValue): boolean {
  return reply instanceof RespError && /^(?:MOVED|ASK|TRYAGAIN) /.test(reply.text);
}

function isAboutKey(command: Word, { text }: RespError): boolean {
  if (command !== "DUMP" && command !== "JSON.GET")
    return /^(?:WRONGTYPE|NOGROUP|ERR no such key)/.test(text);
  return !/^(?:NOPERM|LOADING|BUSY|CLUSTERDOWN|MASTERDOWN)|unknown command/i.test(text);
}

/** The size of each value in bytes, or null if the server does not report it. */
export async function readSizes(
  side: Requester,
  keys: readonly Buffer[],
  types: readonly RespValue[],
): Promise<readonly (number | null)[]> {
  const sizes = await side.ask(
    keys.map((key, at) =>
      types[at] === "string" || types[at] === "none"
        ? ["STRLEN", key]
        : ["MEMORY", "USAGE", key, "SAMPLES", SIZE_SAMPLES],
    ),
  );
  return sizes.map((size) => (typeof size === "number" ? size : null));
}
