/** Writes a large value in batches of commands. It is partially visible until it is complete. */
import { RdbValueError } from "@ferrite/node/rdb";
import { type Requester } from "../connection/node-session.ts";
import { RespError, type Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import { keyText } from "../terminal/key-text.ts";
import { BULK_BYTES_MIN, partRequests, refusedKey, type Writable } from "./key-request.ts";

const BATCH_WORDS = 16_000;
const BATCH_BYTES = 4 * 1024 * 1024;
/** The limit on attempts for one key. A cluster that keeps failing midway would otherwise block the import forever. */
export const ATTEMPTS_MAX = 10;

/** With `mayBeThere`, an existing value is replaced. @throws CliError for a corrupt value or a refused command */
export async function writeInParts(
  cluster: Requester,
  key: Writable,
  { mayBeThere }: { readonly mayBeThere: boolean },
): Promise<void> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (await tryParts(cluster, key, mayBeThere || attempt > 0)) return;
  }
  const text = `the cluster failed ${ATTEMPTS_MAX} times while the large ${key.kind} ${keyText(key.name)} was written`;
  throw new CliError("refused", `${cluster.where}: ${text}; \`ferrite doctor\` may say why`);
}

/** Returns false if commands that are not idempotent were resent: RPUSH would add duplicates, and XADD would be refused. */
async function tryParts(cluster: Requester, key: Writable, replaces: boolean): Promise<boolean> {
  const mayRunTwice = key.kind !== "list" && key.kind !== "stream";
  const { repeats } = cluster;
  for (const batch of batchesOf(requestsOf(key, replaces))) {
    await checkWordLengths(cluster, key.name, batch);
    const replies = await cluster.ask(batch);
    if (!mayRunTwice && cluster.repeats !== repeats) return false;
    const refusal = replies.find((reply) => reply instanceof RespError);
    if (refusal !== undefined) throw refusedKey(key.name, refusal);
  }
  return true;
}

/** A node closes the connection at a word above its limit, which would look like an outage. @throws CliError refused */
async function checkWordLengths(
  cluster: Requester,
  name: Buffer,
  batch: readonly (readonly Word[])[],
): Promise<void> {
  let longest = 0;
  for (const words of batch) for (const word of words) longest = Math.max(longest, word.length);
  if (longest <= BULK_BYTES_MIN) return;
  const [setting] = await cluster.ask([["CONFIG", "GET", "proto-max-bulk-len"]]);
  // A user that may not read the setting has to try.
  if (!Array.isArray(setting) || !(longest > Number(setting[1]))) return;
  const text = `it has a part of ${longest} bytes; raise proto-max-bulk-len on the cluster's nodes`;
  throw new CliError("refused", `key ${keyText(name)}: ${text}`);
}

function* requestsOf(key: Writable, replaces: boolean): Generator<readonly Word[]> {
  try {
    yield* partRequests(key, replaces);
  } catch (error) {
    if (!(error instanceof RdbValueError)) throw error;
    const text = `the value of ${keyText(key.name)} is corrupt: ${error.message}`;
    throw new CliError("damaged", text, { cause: error });
  }
}

function* batchesOf(requests: Iterable<readonly Word[]>): Generator<readonly (readonly Word[])[]> {
  let batch: (readonly Word[])[] = [];
  let words = 0;
  let bytes = 0;
  for (const request of requests) {
    batch.push(request);
    words += request.length;
    bytes += request.reduce((sum, word) => sum + word.length, 0);
    // A RESTORE ends its batch, because the following commands must not run if it is refused.
    if (words < BATCH_WORDS && bytes < BATCH_BYTES && request[0] !== "RESTORE") continue;
    yield batch;
    batch = [];
    words = 0;
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}
