/** Queries one node's status over its Redis port. */
import { CliError } from "../errors.ts";
import { NodeSession } from "../connection/node-session.ts";
import type { NodeAddress } from "../connection/node-socket.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { decodeShardList, type ShardList } from "../connection/shard-list.ts";
import type { TlsSettings } from "../connection/tls-options.ts";
import { decodeStatus, type NodeReport } from "./node-report.ts";

export interface AskOptions {
  /** Null is the default user. */
  readonly user: string | null;
  readonly password: string | null;
  readonly tls: TlsSettings | null;
  readonly timeoutMs: number;
}

const REPLY_BYTES_MAX: number = 1024 * 1024;

/** Throws CliError "unreachable" with the reason if no status arrives in time. */
export async function askNode(address: NodeAddress, options: AskOptions): Promise<NodeReport> {
  const { reply, where } = await askOnce(address, options, ["FERRITE.STATUS"]);
  const report = decodeStatus(reply);
  if (report !== null) return report;
  throw new CliError(
    "unreachable",
    `${where}: the FERRITE.STATUS reply has a format that this version does not support`,
  );
}

/** @throws CliError */
export async function askShardList(
  address: NodeAddress,
  options: AskOptions,
): Promise<ShardList | null> {
  return decodeShardList((await askOnce(address, options, ["FERRITE.SHARD", "LIST"])).reply);
}

async function askOnce(
  address: NodeAddress,
  { user, password, tls, timeoutMs }: AskOptions,
  request: readonly string[],
): Promise<{ readonly reply: RespValue; readonly where: string }> {
  const session = new NodeSession(address, { tls, timeoutMs, answerBytesMax: REPLY_BYTES_MAX });
  try {
    const login = [...(user === null ? [] : [user]), ...(password === null ? [] : [password])];
    const commands = password === null ? [] : [["AUTH", ...login]];
    const replies = await session.ask([...commands, request]);
    const refusal = replies.find((reply) => reply instanceof RespError);
    if (refusal === undefined) return { reply: replies.at(-1) ?? null, where: session.where };
    const code = refusal.text.startsWith("NOAUTH") ? "passwordNeeded" : "unreachable";
    throw new CliError(code, `${session.where}: ${explain(refusal.text)}`);
  } finally {
    session.close();
  }
}

function explain(errorText: string): string {
  if (errorText.startsWith("NOAUTH"))
    return "a password is needed: supply it in FERRITE_PASSWORD or with --login-password-file";
  if (errorText.startsWith("WRONGPASS")) return "the password is wrong";
  if (/^ERR unknown command/i.test(errorText)) return "this is not a Ferrite node";
  return errorText;
}
