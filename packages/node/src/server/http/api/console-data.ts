/** The routes behind the console's views of the data. */
import {
  DATA_LIMITS,
  DATA_REPLIES,
  EDIT,
  INSPECTION,
  type DataMessage,
  type DataReplies,
} from "../console/data-messages.ts";
import { HttpError } from "../http-error.ts";
import { route, type Call, type HttpRoute } from "./route.ts";

const SHARED = {
  method: "POST",
  scopes: [],
  command: null,
  runsCommands: true,
  recordsItself: true,
  bodyBytesMax: DATA_LIMITS.bodyBytesMax,
  answer: DATA_REPLIES,
  responseTimeoutMs: 35_000,
} as const;

const BYTE_STRINGS = "Keys and values are strings with one character for each byte.";

export const inspectRoute: HttpRoute = route({
  ...SHARED,
  path: "/console/inspect",
  summary: "Read data as the session's user",
  description: `Runs commands that change no data, on any shard. ${BYTE_STRINGS}`,
  body: INSPECTION,
  refusals: { 504: "The connection was closed before the replies." },
  run: (call) => send(call, { inspect: call.body }),
});

export const editRoute: HttpRoute = route({
  ...SHARED,
  path: "/console/edit",
  summary: "Change a key as the session's user",
  description: `Runs writes on the key's shard, and records them in its audit log. ${BYTE_STRINGS}`,
  body: EDIT,
  refusals: {
    409: "Another client has changed the value.",
    504: "The edit may or may not have been applied.",
  },
  run: (call) => send(call, { edit: call.body }),
});

async function send(
  { node, caller }: Call<unknown, unknown>,
  request: DataMessage["request"],
): Promise<DataReplies> {
  const user = caller.session?.client?.view.user ?? null;
  if (user === null) throw new HttpError(403, "data needs a user: log in to the console as one");
  const { ends, isTls } = caller.from;
  return await (await node.console.data()).send({ user, from: { ends, isTls }, request });
}
