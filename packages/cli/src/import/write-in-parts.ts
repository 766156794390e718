/** Writes a large collection in the place of what its key has, a few parts at a time. It is there in part until all is written. */
import { RdbValueError } from "@ferrite/node/rdb";
import { refused, type Requester } from "../connection/node-session.ts";
import { RespError, type Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import { keyText } from "../terminal/key-text.ts";
import { partRequests, type Writable } from "./key-request.ts";

const BATCH_WORDS = 16_000;
const BATCH_BYTES = 4 * 1024 * 1024;
/** So often one key is begun. A cluster that fails more often than it can take the key would keep the import for ever. */
export const ATTEMPTS_MAX = 10;

/** `mayBeThere`: what the key has is replaced. @throws CliError for a damaged value, and what the cluster has refused */
export async function writeInParts(
  cluster: Requester,
  key: Writable,
  { mayBeThere }: { readonly mayBeThere: boolean },
): Promise<void> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (await tryParts(cluster, key, mayBeThere || attempt > 0)) return;
  }
  const text = `the cluster failed ${ATTEMPTS_MAX} times while one large ${key.kind} was written`;
  throw new CliError("refused", `${cluster.where}: ${text}; \`ferrite doctor\` may say why`);
}

/** False when parts were sent again that must not run twice: RPUSH would add its elements once more, and XADD be refused. */
async function tryParts(cluster: Requester, key: Writable, replaces: boolean): Promise<boolean> {
  const mayRunTwice = key.kind !== "list" && key.kind !== "stream";
  const { repeats } = cluster;
  for (const batch of batchesOf(requestsOf(key, replaces))) {
    const replies = await cluster.ask(batch);
    if (!mayRunTwice && cluster.repeats !== repeats) return false;
    const refusal = replies.find((reply) => reply instanceof RespError);
    if (refusal !== undefined) throw refused(refusal);
  }
  return true;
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
    // What follows a RESTORE that is refused must not run.
    if (words < BATCH_WORDS && bytes < BATCH_BYTES && request[0] !== "RESTORE") continue;
    yield batch;
    batch = [];
    words = 0;
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}
