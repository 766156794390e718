/** The routes that only the web console needs: login, session, commands and logout. */
import { z } from "zod";
import { readWords } from "../../../config/words.ts";
import { logIn } from "../console/login.ts";
import { replyText } from "../console/reply-text.ts";
import type { TokenRights } from "../tokens/token.ts";
import { auditRoute } from "./audit.ts";
import { clientsRoute } from "./clients.ts";
import { clusterStatusRoute } from "./cluster-status.ts";
import { LOGIN_PATH } from "./gate.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute, type RouteRights } from "./route.ts";

const LINE_CHARACTERS_MAX = 16_384;
/** JSON escaping turns a character into at most six bytes. */
const BODY_BYTES_MAX = 6 * LINE_CHARACTERS_MAX + 64;
/** Longer than `COMMAND_TIMEOUT_MS` in console/inner-client.ts. */
const ANSWER_TIMEOUT_MS = 35_000;

const SESSION = z.object({
  user: z
    .string()
    .nullable()
    .describe("The user name, or null for a token that has scopes instead of a user."),
  token: z.string().nullable().describe("The token's name, or null if no token was used."),
  node: z.string(),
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
  method: "POST",
  path: LOGIN_PATH,
  summary: "Start a console session",
  description:
    "Authenticate with a token, or with `Authorization: Basic` and a cluster user; " +
    "percent-encode `%` and `:` in the user name. The session cookie is valid only under " +
    "/console. A user's session appears in CLIENT LIST.",
  scopes: [],
  command: null,
  answer: SESSION,
  run: async ({ node, caller, setHeader }) => {
    const { proof, from } = caller;
    if (proof === null) throw new Error("invariant: a login is never answered by a session");
    const session = await logIn(node.console.backend, proof, from);
    setHeader("set-cookie", node.console.sessions.open(session, from.isTls));
    const user = session.client?.view.user ?? null;
    const scopes = proof.kind === "token" ? proof.token.rights : null;
    const rights: TokenRights | null = user === null ? scopes : { kind: "user", user };
    return described(node, { rights, token: session.tokenName, runs: session.client !== null });
  },
});

export const sessionRoute: HttpRoute = route({
  method: "GET",
  path: "/console/session",
  summary: "Get the caller's identity and permissions",
  description: "Describes the console session or the token that made the request.",
  scopes: [],
  command: null,
  answer: SESSION,
  run: ({ node, caller }) => {
    const { session, client, rights } = caller;
    const token = session === null ? client.name || null : session.tokenName;
    return described(node, { rights, token, runs: (session?.client ?? null) !== null });
  },
});

export const commandRoute: HttpRoute = route({
  method: "POST",
  path: "/console/command",
  summary: "Run a command as the session's user",
  description:
    "The command is subject to the user's ACL rules and is audited, as if it had been sent with " +
    "redis-cli.",
  scopes: [],
  command: null,
  body: z.strictObject({
    line: z
      .string()
      .min(1)
      .max(LINE_CHARACTERS_MAX)
      .describe("The command line, quoted as in redis-cli."),
  }),
  bodyBytesMax: BODY_BYTES_MAX,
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
  run: async ({ node, caller, body: { line } }) => {
    const client = caller.session?.client ?? null;
    if (client === null) {
      throw new HttpError(403, "commands need a user: log in to the console as one");
    }
    const read = readWords(line.trim());
    if (!read.ok) throw new HttpError(400, read.problem);
    const words = read.words.map(({ text }) => Buffer.from(text, "utf8"));
    if (words.length === 0) throw new HttpError(400, "there is no command");
    if (isSilent(read.words.map(({ text }) => text))) {
      throw new HttpError(400, "the console shows every reply and does not support CLIENT REPLY");
    }
    const reply = await client.inner.ask(words);
    const hint = reply.kind === "error" ? redirectionHint(node, reply.text) : "";
    return { reply: replyText(reply, line) + hint, is_error: reply.kind === "error" };
  },
});

export const logoutRoute: HttpRoute = route({
  method: "POST",
  path: "/console/logout",
  summary: "End a console session",
  description: "Closes the session's connection and cancels any blocking command.",
  scopes: [],
  command: null,
  answer: z.object({ status: z.literal("ok") }),
  run: ({ node, caller, setHeader }) => {
    setHeader("set-cookie", node.console.sessions.close(caller.session));
    return { status: "ok" } as const;
  },
});

/** A session belongs to one node, so the console cannot follow a redirection. */
function redirectionHint({ server }: HttpNode, errorText: string): string {
  const slot = /^MOVED (\d+) /.exec(errorText)?.[1];
  if (slot === undefined || !server.shards.isSharded) return "";
  const owner = server.shards.slots.ownerOf(Number(slot));
  return `\nThis key belongs to shard ${owner}. Run the command in the console of one of its members.`;
}

/** CLIENT REPLY could suppress the reply that the console waits for. */
function isSilent([command = "", subcommand = ""]: readonly string[]): boolean {
  return command.toLowerCase() === "client" && subcommand.toLowerCase() === "reply";
}

function described(
  node: HttpNode,
  who: {
    readonly rights: TokenRights | null;
    readonly token: string | null;
    readonly runs: boolean;
  },
): z.infer<typeof SESSION> {
  const { rights, token, runs } = who;
  const may = (wanted: RouteRights): boolean => rights !== null && wouldAdmit(node, rights, wanted);
  return {
    user: rights?.kind === "user" ? Buffer.from(rights.user, "latin1").toString("utf8") : null,
    token,
    node: node.server.replica.nodeName,
    shards: shardsWithKeys(node),
    may: {
      status: may(clusterStatusRoute),
      clients: may(clientsRoute),
      audit: may(auditRoute),
      commands: runs,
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
