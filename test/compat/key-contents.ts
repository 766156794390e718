/** Reads all keys of a server with their expiries, for a comparison. */
import { contentsOf, payloadContent } from "@ferrite/node/rdb";
import { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import type { RespValue } from "../../packages/cli/src/connection/resp-value.ts";

/** A key that expires sooner may exist on only one side. */
const REMAINING_MS_MIN = 10_000;

/** Reads strings as latin1, a character for each byte. */
export function openSession(port: number): NodeSession {
  const options = { tls: null, timeoutMs: 150_000, encoding: "latin1" } as const;
  return new NodeSession({ host: "127.0.0.1", port }, options);
}

/** Maps each key to its contents and expiry. Keys that expire soon are omitted. */
export async function readKeys(
  session: NodeSession,
  nowMs: number,
): Promise<ReadonlyMap<string, string>> {
  const names = ((await session.askOne("KEYS", "*")) as readonly string[]).toSorted();
  const ask = (command: string): Promise<readonly RespValue[]> =>
    session.ask(names.map((name) => [command, Buffer.from(name, "latin1")]));
  const [payloads, expiries] = [await ask("DUMP"), await ask("PEXPIRETIME")];
  const lines = names.map((name, at): [string, string] => [
    name,
    JSON.stringify([contentsOfDump(payloads[at]), expiries[at]]),
  ]);
  return new Map(
    lines.filter((_line, at) => {
      const expiry = Number(expiries[at]);
      return expiry === -1 || expiry > nowMs + REMAINING_MS_MIN;
    }),
  );
}

function contentsOfDump(payload: RespValue | undefined): readonly string[] | null {
  if (typeof payload !== "string") return null;
  const content = payloadContent(Buffer.from(payload, "latin1"));
  return content === null ? null : contentsOf(content);
}
