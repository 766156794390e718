/** Opens an authenticated session. The password comes from a file, the environment or a prompt, never from an argument. */
import type { Secret } from "@ferrite/node/text-files";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { resolveFlags, readTls, type ConnectionFlags } from "./connection-options.ts";
import {
  forgetGiven,
  givenOnce,
  readOrRemember,
  wasGiven,
  readPasswordFile,
  readPasswordText,
} from "./password-file.ts";
import { NodeSession, type SessionOptions } from "./node-session.ts";
import { RespError, type RespValue } from "./resp-value.ts";

/** The sources of a password. */
export interface Credentials {
  /** Environment variables, of which the first non-empty one is used. */
  readonly variables: readonly string[];
  /** The option that names a file. */
  readonly option: string;
}

const CREDENTIALS: Credentials = {
  variables: ["FERRITE_PASSWORD", "REDISCLI_AUTH"],
  option: "--login-password-file",
};

/** The cause of an "unreachable" error if the node cannot authenticate clients, because it is loading or partitioned. */
export class NotServing extends Error {}

export function isNotServing(reply: RespValue | undefined): boolean {
  return reply instanceof RespError && /^(?:LOADING|CLUSTERDOWN)\b/.test(reply.text);
}

export interface OpenSessionOptions extends Pick<SessionOptions, "answerBytesMax" | "encoding"> {
  readonly credentials?: Credentials;
}

/** Runs `work` with a session that is logged in, and closes it. @throws CliError */
export async function withSession<T>(
  world: World,
  given: ConnectionFlags,
  work: (session: NodeSession) => Promise<T>,
  sessionOptions: OpenSessionOptions = {},
): Promise<T> {
  using session = await openSession(world, given, sessionOptions);
  return await work(session);
}

/** Opens an authenticated session, which the caller must close. @throws CliError */
export async function openSession(
  world: World,
  given: ConnectionFlags,
  sessionOptions: OpenSessionOptions = {},
): Promise<NodeSession> {
  const { credentials = CREDENTIALS, ...answers } = sessionOptions;
  const flags = resolveFlags(given);
  const { host, port, memberName, mayNeedTls, unixsocket } = flags;
  const password = await givenPassword(world, flags, credentials);
  const tls = await readTls(world, flags);
  const address =
    unixsocket === undefined ? { host, port, memberName, mayNeedTls } : { path: unixsocket };
  const session = new NodeSession(address, { tls, timeoutMs: flags.timeout, ...answers });
  try {
    await logIn(session, world, flags.user, password, credentials);
    return session;
  } catch (error) {
    session.close();
    throw error;
  }
}

/** Returns the password from the file or the environment, or null. It never prompts. */
export async function givenPassword(
  world: World,
  flags: Pick<ConnectionFlags, "loginPasswordFile">,
  { variables, option }: Credentials = CREDENTIALS,
): Promise<Secret | null> {
  const { loginPasswordFile: file } = flags;
  if (file !== undefined) {
    return await readOrRemember(world, { setting: option, path: file }, () =>
      readPasswordFile(world, file),
    );
  }
  for (const name of variables) {
    // An empty variable counts as unset, because Compose files write ${PASSWORD:-}.
    const text = world.environment[name] ?? "";
    if (text !== "") return readPasswordText(text, name);
  }
  return null;
}

/** Whether this run has prompted for the login password. */
export function wasPasswordTyped(world: World): boolean {
  return wasGiven(world, typedKey(CREDENTIALS));
}

function typedKey({ option }: Credentials): string {
  return `typed for ${option}`;
}

async function logIn(
  session: NodeSession,
  world: World,
  user: string | undefined,
  given: Secret | null,
  credentials: Credentials,
): Promise<void> {
  const who = user ?? "default";
  const typed = typedKey(credentials);
  let password = given;
  if (password === null && user === undefined) {
    const [reply] = await session.ask([["PING"]]);
    if (!(reply instanceof RespError && reply.text.startsWith("NOAUTH"))) return;
  }
  if (password === null) {
    if (!world.input.isTerminal) {
      const { variables, option } = credentials;
      const advice = `a password is needed: supply it in ${variables[0]} or with ${option}`;
      throw new CliError("refused", `${session.where}: ${advice}`);
    }
    const prompt = `Password of ${who} on ${session.where}: `;
    const text = await givenOnce(world, typed, () => world.input.readHidden(prompt));
    password = { text, doubt: null };
  }
  const words = user === undefined ? [password.text] : [user, password.text];
  const [reply] = await session.ask([["AUTH", ...words]]);
  if (!(reply instanceof RespError)) return;
  // The password may be right: another node may accept it, or this one later.
  if (isNotServing(reply)) {
    throw new CliError("unreachable", `${session.where}: ${reply.text}`, {
      cause: new NotServing(),
    });
  }
  if (reply.text.startsWith("WRONGPASS")) forgetGiven(world, typed);
  throw new CliError("refused", `${session.where}: ${explain(reply.text, who, password)}`);
}

function explain(errorText: string, who: string, { doubt }: Secret): string {
  if (errorText.startsWith("WRONGPASS")) {
    const hint = doubt === null ? "" : ` (the supplied password ${doubt.reason}: ${doubt.fix})`;
    return `the password of ${who} is wrong, or there is no such user, or it is disabled${hint}`;
  }
  if (errorText.includes("without any password configured")) {
    return "the default user has no password on this node; omit the password, or specify --user";
  }
  return errorText.replace(/^ERR /, "");
}

/** latin1 keeps every byte, and a reply may hold a value of the maximum size, 512 MiB. */
export const BYTES: OpenSessionOptions = { encoding: "latin1", answerBytesMax: 1024 * 1024 * 1024 };
