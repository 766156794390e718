/** The routes that only the web console needs: sessions, the prompt and the views of the data. */
import { hash } from "node:crypto";
import { z } from "zod";
import { Argv } from "../../../engine/resp/argv.ts";
import { splitInline } from "../../../engine/resp/inline.ts";
import {
  DATA_LIMITS,
  DATA_REPLIES,
  EDIT,
  INSPECTION,
  type DataMessage,
  type DataReplies,
} from "../console/data-messages.ts";
import { logIn } from "../console/login.ts";
import { replyText } from "../console/reply-text.ts";
import type { ConsoleSession } from "../console/sessions.ts";
import type { TokenRights } from "../tokens/token.ts";
import { auditRoute } from "./audit.ts";
import { clientsRoute } from "./clients.ts";
import { clusterStatusRoute } from "./cluster-status.ts";
import { LOGIN_PATH, SESSION_PATH } from "./gate.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type Call, type HttpRoute, type RouteRights } from "./route.ts";

const LINE_CHARACTERS_MAX = 16_384;
/** Longer than `COMMAND_TIMEOUT_MS` in console/inner-client.ts. */
const ANSWER_TIMEOUT_MS = 35_000;
/** Commands that concern their connection. On another node, each command has a connection of its own. */
const STATEFUL =
  /^(?:multi|exec|discard|(?:un)?watch|select|auth|hello|reset|quit|monitor|[ps]?subscribe)$/i;

const SHARED = { method: "POST", scopes: [], command: null } as const;
const DATA = {
  ...SHARED,
  runsCommands: true,
  recordsItself: true,
  bodyBytesMax: DATA_LIMITS.bodyBytesMax,
  answer: DATA_REPLIES,
  responseTimeoutMs: ANSWER_TIMEOUT_MS,
} as const;

const BYTE_STRINGS = "Keys and values are strings with one character for each byte.";

const SESSION = z.object({
  identity: z
    .string()
    .nullable()
    .describe("For the Console-Identity header; null without a session."),
  user: z
    .string()
    .nullable()
    .describe("The user name, or null for a token that has scopes instead of a user."),
  token: z.string().nullable().describe("The token's name, or null if no token was used."),
  rules_digest: z
    .string()
    .nullable()
    .describe("Changes with the user's ACL rules; null if there is no user."),
  node: z.string(),
  nodes: z.array(z.string()).describe("The names of the members of all shards."),
  shards: z
    .array(z.int())
    .describe("The IDs of the shards that may hold keys; empty if the cluster is not sharded."),
  may: z
    .object({
      status: z.boolean(),
      clients: z.boolean(),
      audit: z.boolean(),
      commands: z.boolean(),
    })
    .describe("The operations that are currently permitted."),
});

export const loginRoute: HttpRoute = route({
  ...SHARED,
  path: LOGIN_PATH,
  summary: "Start a console session",
  description:
    "Authenticate with a token, or with `Authorization: Basic` and a cluster user; " +
    "percent-encode `%` and `:` in the user name. The session cookie is valid only under " +
    "/console. A user's session appears in CLIENT LIST.",
  answer: SESSION,
  run: async ({ node, caller, headers, setHeader }) => {
    const { proof, from } = caller;
    if (proof === null) throw new Error("invariant: a login is never answered by a session");
    const session = await logIn(node.console.backend, proof, from);
    const { sessions } = node.console;
    sessions.close(sessions.find(headers));
    // A proxy may have ended TLS.
    const isSecure = from.isTls || headers.origin?.startsWith("https:") === true;
    setHeader("set-cookie", sessions.open(session, isSecure));
    const rights = session.rights({ find: () => (proof.kind === "token" ? proof.token : null) });
    return await described(node, session, rights, session.tokenName);
  },
});

export const sessionRoute: HttpRoute = route({
  ...SHARED,
  method: "GET",
  path: SESSION_PATH,
  summary: "Get the caller's identity and permissions",
  description: "Describes the console session or the token that made the request.",
  answer: SESSION,
  run: ({ node, caller: { session, client, rights } }) =>
    described(node, session, rights, session === null ? client.name || null : session.tokenName),
});

export const commandRoute: HttpRoute = route({
  ...SHARED,
  path: "/console/command",
  summary: "Run a command as the session's user",
  description:
    "The command is subject to the user's ACL rules and is audited, as if it had been sent with " +
    "redis-cli. A command whose keys belong to another shard runs there.",
  body: z.strictObject({
    line: z
      .string()
      .min(1)
      .max(LINE_CHARACTERS_MAX)
      .describe("The command line, quoted as in redis-cli."),
    node: z.string().optional().describe("The name of another node that runs the command."),
  }),
  // JSON escaping turns a character into at most six bytes.
  bodyBytesMax: 6 * LINE_CHARACTERS_MAX + 512,
  recordsItself: true,
  answer: z.object({
    reply: z.string().describe("The reply, formatted as in redis-cli. Long replies are truncated."),
    is_error: z.boolean(),
  }),
  refusals: {
    409: "The previous command is still running.",
    504: "The command timed out.",
  },
  responseTimeoutMs: ANSWER_TIMEOUT_MS,
  run: (call) => once(call, () => runLine(call, call.body.line, call.body.node)),
});

export const logoutRoute: HttpRoute = route({
  ...SHARED,
  path: "/console/logout",
  summary: "End a console session",
  description: "Closes the session's connection and cancels any blocking command.",
  answer: z.object({ status: z.literal("ok") }),
  run: ({ node, caller, setHeader }) => {
    setHeader("set-cookie", node.console.sessions.close(caller.session));
    return { status: "ok" } as const;
  },
});

export const inspectRoute: HttpRoute = route({
  ...DATA,
  path: "/console/inspect",
  summary: "Read data as the session's user",
  description: `Runs commands that change no data, on any shard or node. ${BYTE_STRINGS}`,
  body: INSPECTION,
  refusals: { 504: "The connection was closed before the replies." },
  run: (call) => send(call, { inspect: call.body }),
});

export const editRoute: HttpRoute = route({
  ...DATA,
  path: "/console/edit",
  summary: "Change a key as the session's user",
  description: `Runs writes on the key's shard, and records them in its audit log. ${BYTE_STRINGS}`,
  body: EDIT,
  refusals: {
    409: "The key has changed or expired.",
    504: "The edit may or may not have been applied.",
  },
  run: (call) => once(call, () => send(call, { edit: call.body })),
});

/** Runs the session's latest request only once, if it is repeated with its Idempotency-Key. */
function once<Result>(
  { caller, headers }: Call<unknown, unknown>,
  run: () => Promise<Result>,
): Promise<Result> {
  return caller.session?.once(headers["idempotency-key"]?.toString(), run) ?? run();
}

async function send(
  { node, caller }: Call<unknown, unknown>,
  request: DataMessage["request"],
): Promise<DataReplies> {
  const user = caller.session?.client?.view.user ?? null;
  if (user === null) throw new HttpError(403, "data needs a user: log in to the console as one");
  const { ends, isTls } = caller.from;
  return await (await node.console.data()).send({ user, from: { ends, isTls }, request });
}

async function runLine(call: Call<unknown, unknown>, line: string, node: string | undefined) {
  const client = call.caller.session?.client;
  if (!client) throw new HttpError(403, "commands need a user: log in to the console as one");
  const [bytes, argv] = [Buffer.from(line), new Argv()];
  if (!splitInline(bytes, 0, bytes.length, argv)) throw new HttpError(400, "unbalanced quotes");
  if (argv.count === 0) throw new HttpError(400, "there is no command");
  const words = Array.from({ length: argv.count }, (_, at) => argv.latin1(at));
  if (/^client reply$/i.test(words.slice(0, 2).join(" "))) {
    throw new HttpError(400, "the console shows every reply and does not support CLIENT REPLY");
  }
  const { database, transaction } = client.view;
  const mayLeave = !STATEFUL.test(words[0]) && transaction.queuedCommands < 0;
  let shard: number | undefined;
  if (node === undefined) {
    const reply = await client.inner.ask(words.map((word) => Buffer.from(word, "latin1")));
    const slot = reply.kind === "error" ? /^MOVED (\d+) /.exec(reply.text)?.[1] : undefined;
    if (slot === undefined || !mayLeave)
      return { reply: replyText(reply, line), is_error: reply.kind === "error" };
    shard = call.node.server.shards.slots.ownerOf(Number(slot));
  } else if (!mayLeave) {
    throw new HttpError(400, "transactions and connection commands run only on this node");
  }
  const { replies } = await send(call, { prompt: { database, words, node, shard } });
  const reply = replies[0] as string | { readonly error: string };
  return typeof reply === "string"
    ? { reply, is_error: false }
    : { reply: reply.error, is_error: true };
}

async function described(
  node: HttpNode,
  session: ConsoleSession | null,
  rights: TokenRights | null,
  token: string | null,
): Promise<z.infer<typeof SESSION>> {
  const may = (wanted: RouteRights): boolean => rights !== null && wouldAdmit(node, rights, wanted);
  const user = rights?.kind === "user" ? node.server.access.users().get(rights.user) : undefined;
  return {
    identity: session?.identity ?? null,
    user: rights?.kind === "user" ? Buffer.from(rights.user, "latin1").toString("utf8") : null,
    token,
    rules_digest: user ? hash("sha256", JSON.stringify(user.selectors()), "base64url") : null,
    node: node.server.replica.nodeName,
    nodes: (await node.console.data()).nodeNames(),
    shards: shardsWithKeys(node),
    may: {
      status: may(clusterStatusRoute),
      clients: may(clientsRoute),
      audit: may(auditRoute),
      commands: Boolean(session?.client),
    },
  };
}

function shardsWithKeys({ server: { shards } }: HttpNode): number[] {
  const map = shards.isSharded ? shards.slots.record?.map : undefined;
  if (map === undefined) return [];
  return map.shards
    .filter(({ id, slots }) => slots.length > 0 || map.moves.some(({ to }) => to === id))
    .map(({ id }) => id);
}

/** Predicts whether authorization (gate.ts) would allow the route, without recording a denial. */
function wouldAdmit(node: HttpNode, rights: TokenRights, wanted: RouteRights): boolean {
  const { scopes, command } = wanted;
  if (rights.kind === "scopes") return scopes.some((scope) => rights.scopes.has(scope));
  const { access } = node.server;
  const user = access.users().get(rights.user);
  const entry = access.catalogue.find(command ?? "");
  return (
    user !== undefined && (user.isUnrestricted || (entry !== undefined && user.mayRun(entry.id)))
  );
}
