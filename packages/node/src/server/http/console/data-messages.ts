/** The requests of the console's data views, as the page sends them and as they travel between shards. */
import { z } from "zod";
import { DATABASES } from "@ferrite/storage";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import type { Visitor } from "./console-backend.ts";
import { SENDER } from "./sender-schema.ts";
import type { Validated } from "../../../platform/files/validated.ts";

export const DATA_LIMITS = {
  commandsMax: 1000,
  wordsMax: 16,
  /** No string of a reply is longer, so this is also the largest value that the page edits. */
  stringBytesMax: 262_144,
  /** The replies to one request, shared equally among its commands. */
  replyBytesMax: 4_194_304,
  /** An edit holds a value twice, and JSON escaping turns a byte into at most six. */
  bodyBytesMax: 4_194_304,
  /** Requests that wait for one user's client. */
  waitingRequestsMax: 32,
  /** How often an edit is tried while other clients change other parts of its key. */
  editAttemptsMax: 20,
  /** The inspections that one edit may depend on. */
  seenMax: 8,
  /** The keys that a node watches for pages. Beyond these limits, the oldest watch ends. */
  watchesMax: 1024,
  watchedBytesMax: 16_777_216,
  watchMs: 3_600_000,
} as const;

/** Commands that neither change data, nor block, nor change the state of the shared client. */
const INSPECTING = (
  "SCAN DBSIZE TYPE PTTL PEXPIRETIME MEMORY KEYINFO STRLEN GETRANGE HLEN HSCAN HGET LLEN LRANGE LINDEX SCARD " +
  "SSCAN ZCARD ZRANGE ZSCORE XLEN XREVRANGE JSON.GET VCARD VINFO VRANGE VEMB VGETATTR BF.INFO " +
  "CF.INFO CMS.INFO TOPK.INFO TOPK.LIST TDIGEST.INFO TDIGEST.QUANTILE SLOWLOG HOTKEYS INFO"
).split(" ");
/** The first argument of each is its only key. */
const EDITING = (
  "DEL PEXPIRE PERSIST SET HSETEX HSETNX HDEL LSET LREM RPUSH SADD SREM ZADD ZREM XDEL JSON.SET " +
  "VSETATTR VREM"
).split(" ");

/** The words of a command, as byte strings. */
export type Command = readonly string[];

/** A reply in JSON. Strings and numbers are byte strings. `cut` counts the bytes or elements that were omitted. */
export type DataReply =
  | string
  | null
  | readonly DataReply[]
  | { readonly error: string }
  | { readonly start: string | readonly DataReply[]; readonly cut: number };

/** Without `node`, `shard` and `key`, this node runs the request. */
type Target = Pick<Inspection, "database" | "node" | "shard" | "key">;

export type Inspection = Validated<typeof INSPECTION>;

export type Edit = Validated<typeof EDIT>;

export interface DataReplies {
  readonly replies: readonly DataReply[];
  /** For each command of `dry_run`, the reason for its denial, or null. */
  readonly denials: readonly (string | null)[];
  readonly digest?: string | undefined;
  readonly watch_id?: string | undefined;
}

export interface DataMessage {
  /** A byte string. */
  readonly user: string;
  /** The revision of the user table on the node that has the session. */
  readonly aclRevision: number;
  readonly from: Pick<Visitor, "ends" | "isTls">;
  readonly request:
    | { readonly inspect: Inspection }
    | { readonly edit: Edit & Target }
    | { readonly prompt: Target & { readonly words: Command } };
}

const BYTES = z
  .string()
  .refine((text) => !/[\u0100-\uffff]/.test(text), "must have one character for each byte");
const DATABASE = z
  .int()
  .min(0)
  .max(DATABASES - 1)
  .default(0);

/** Validates at most one surplus item, because a report on each of a million invalid items would stall the node. */
function listOf<Item>(item: z.ZodType<Item>, max: number, min = 0): z.ZodType<Item[]> {
  const shortened = (list: unknown): unknown =>
    Array.isArray(list) ? list.slice(0, max + 1) : list;
  return z.preprocess(shortened, z.array(item).min(min).max(max));
}

function commandOf(names: readonly string[]): z.ZodType<Command> {
  return listOf(BYTES, DATA_LIMITS.wordsMax).refine(
    ([name]) => names.includes(name),
    `must begin with one of ${names.join(", ")}`,
  );
}

const READING = {
  commands: listOf(commandOf(INSPECTING), DATA_LIMITS.commandsMax),
  string_bytes: z
    .int()
    .min(64)
    .max(DATA_LIMITS.stringBytesMax)
    .default(4096)
    .describe("Longer strings in a reply are truncated."),
};

export const INSPECTION = z.strictObject({
  database: DATABASE,
  node: z.string().optional().describe("The name of the node that runs the commands."),
  shard: z.int().min(0).optional().describe("The shard that runs the commands."),
  key: BYTES.optional().describe("Runs the commands on the shard that owns this key."),
  ...READING,
  skip_denied: z
    .boolean()
    .default(false)
    .describe("Does not send commands that the user may not run, so that no denial is logged."),
  dry_run: listOf(commandOf(EDITING), DATA_LIMITS.commandsMax)
    .default([])
    .describe("Edits that are only checked against the user's rules."),
  watch: z.boolean().optional().describe("Starts to watch `key`, if the user may read it."),
});

export const EDIT = z
  .strictObject({
    database: DATABASE,
    key: BYTES,
    commands: listOf(commandOf(EDITING), 2, 1).describe("They run atomically."),
    unchanged: z
      .strictObject({ command: commandOf(INSPECTING), reply: BYTES.nullable() })
      .optional()
      .describe("The edit is made only if this command still has this reply."),
    seen: listOf(z.strictObject({ ...READING, digest: z.string() }), DATA_LIMITS.seenMax)
      .optional()
      .describe("The edit is made only if these inspections still have these digests."),
    watch_id: z
      .uuid()
      .optional()
      .describe("The edit is made only if the key has not changed since this watch began."),
  })
  .refine(
    ({ key, commands }) =>
      commands.every(
        ([name, first, ...more]) => first === key && (name !== "DEL" || more.length === 0),
      ),
    "every command must name the key, and no other",
  );

export const DATA_MESSAGE: z.ZodType<DataMessage> = z.object({
  user: z.string(),
  aclRevision: z.number(),
  from: SENDER,
  request: z.union([
    z.object({ inspect: INSPECTION }),
    z.object({ edit: EDIT }),
    z.object({ prompt: z.object({ database: DATABASE, words: z.array(BYTES).min(1) }) }),
  ]),
});

export const DATA_REPLIES: z.ZodType<DataReplies> = z.object({
  replies: z
    .array(z.any())
    .describe("A string, null, an array, `{error}`, or `{start, cut}` for a truncated reply."),
  denials: z.array(z.string().nullable()),
  digest: z.string().optional().describe("A hash of an inspection's replies, for `seen`."),
  watch_id: z.string().optional().describe("Names the watch that an inspection has started."),
});

export function dataReply(reply: ReplyValue): DataReply {
  if (reply.kind === "nil") return null;
  if (reply.kind === "error") return { error: reply.text };
  const [start, cut] =
    "items" in reply ? [reply.items.map(dataReply), reply.cutItems] : [reply.text, reply.cutBytes];
  return cut === 0 ? start : { start, cut };
}
