/** The outcome of one write, as its client sees it. */
import { ConnectionLost, RespError, type RespValue } from "../harness/resp-client.ts";

/** An acknowledged write was applied exactly once, a refused one never is, and an unknown one at most once. */
export type Outcome = "acknowledged" | "refused" | "unknown";

const REFUSALS = ["CLUSTERDOWN ", "NOSPACE ", "LOADING "];

/** Classifies a reply. Throws for any other error, which no test expects under load. */
export function outcomeOf(reply: RespValue | ConnectionLost): Outcome {
  if (reply instanceof ConnectionLost) return "unknown";
  if (!(reply instanceof RespError)) return "acknowledged";
  if (REFUSALS.some((prefix) => reply.text.startsWith(prefix))) return "refused";
  if (reply.text.startsWith("UNKNOWNOUTCOME ")) return "unknown";
  throw new Error(`unexpected error under load: ${reply.text}`);
}

/** Turns a lost connection from a rejection into a value, since it is an outcome too. */
export function settled(answer: Promise<RespValue>): Promise<RespValue | ConnectionLost> {
  return answer.catch((error: unknown) => {
    if (error instanceof ConnectionLost) return error;
    throw error;
  });
}
