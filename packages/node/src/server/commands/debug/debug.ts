/** DEBUG. As in Redis, its subcommands form a single command, so ACL rules cannot tell them apart. */
import { ALL_DATABASES } from "@ferrite/acl";
import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import { ANY_REDIS } from "../../../engine/rdb/file-writer.ts";
import { ValueOutput } from "../../../engine/rdb/value-output.ts";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { NO_SUCH_KEY } from "../../../engine/commands/error-texts.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";
import { VALUE_TYPES } from "../../../engine/commands/value-types.ts";
import { keyspaceDigest, valueDigest } from "./content-digest.ts";
import { replyValue, answerLater, mapOf, setOf } from "../replies.ts";

/** DEBUG SLEEP blocks the whole node, so its duration is limited. */
const SLEEP_SECONDS_MAX = 10;
/** Redis' LRU clock: seconds in 24 bits. */
const LRU_CLOCK_MASK = 0xffffff;

export interface DebugWord {
  readonly name: string;
  /** The minimum and maximum number of arguments after the subcommand. */
  readonly argumentCounts: readonly [least: number, most: number];
  readonly run: (context: LaterContext) => void;
}

const HELP: readonly string[] = [
  "DIGEST",
  "    Output a hex signature representing the current DB content.",
  "DIGEST-VALUE <key> [<key> ...]",
  "    Output a hex signature of the values of all the specified keys.",
  "ERROR <string>",
  "    Return a Redis protocol error with <string> as message. Useful for clients",
  "    unit tests to simulate Redis errors.",
  "LOADAOF",
  "    The same as RELOAD.",
  "OBJECT <key>",
  "    Show low level info about `key` and associated value.",
  "PROTOCOL <type>",
  "    Reply with a test value of the specified type. <type> can be: string,",
  "    integer, double, bignum, null, array, set, map, attrib, push, verbatim,",
  "    true, false.",
  "QUICKLIST-PACKED-THRESHOLD <size>",
  "    Accepted for tests of Redis; lists are kept in the same way.",
  "RELOAD",
  "    Write a snapshot and wait for it.",
  "SET-ACTIVE-EXPIRE <0|1>",
  "    Setting it to 0 disables expiring keys in background when they are not",
  "    accessed (otherwise the Redis behavior). Setting it to 1 reenables back the",
  "    default.",
  "SLEEP <seconds>",
  "    Stop the server for <seconds>. Decimals allowed.",
];

export const DEBUG_WORDS: readonly DebugWord[] = [
  { name: "DIGEST", argumentCounts: [0, 0], run: runDigest },
  { name: "DIGEST-VALUE", argumentCounts: [0, Infinity], run: runDigestValue },
  { name: "ERROR", argumentCounts: [1, 1], run: ({ argv, reply }) => reply.error(argv.latin1(2)) },
  { name: "HELP", argumentCounts: [0, 0], run: (context) => replyHelp(context, "DEBUG", HELP) },
  { name: "LOADAOF", argumentCounts: [0, 0], run: runReload },
  { name: "OBJECT", argumentCounts: [1, 2], run: runObject },
  { name: "PROTOCOL", argumentCounts: [1, 1], run: replySample },
  { name: "QUICKLIST-PACKED-THRESHOLD", argumentCounts: [1, 1], run: ({ reply }) => reply.ok() },
  { name: "RELOAD", argumentCounts: [0, Infinity], run: runReload },
  { name: "SET-ACTIVE-EXPIRE", argumentCounts: [1, 1], run: runSetActiveExpire },
  { name: "SLEEP", argumentCounts: [1, 1], run: runSleep },
];

function runDigest({ reply, server: { replica, sha1 } }: LaterContext): void {
  reply.simple(keyspaceDigest(replica.keyspace, replica.logicalNowMs(), sha1));
}

function runDigestValue({ argv, client, reply, server: { replica, sha1 } }: LaterContext): void {
  const { keyspace } = replica;
  const nowMs = replica.logicalNowMs();
  reply.array(argv.count - 2);
  withDatabase(keyspace, client.database, () => {
    for (let index = 2; index < argv.count; index++) {
      const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
      reply.simple(valueDigest(keyspace, ref, nowMs, sha1));
    }
  });
}

function runObject({ argv, client, reply, server: { replica } }: LaterContext): void {
  const { keyspace } = replica;
  const nowMs = replica.logicalNowMs();
  const ref = withDatabase(keyspace, client.database, () => {
    return keyspace.find(argv.buffer, argv.starts[2], argv.ends[2], nowMs);
  });
  if (ref === 0) return reply.error(NO_SUCH_KEY);
  const packed = new ValueOutput();
  const type = VALUE_TYPES[keyspace.type(ref)];
  type.rdb?.dump(keyspace, ref, packed, { nowMs, target: ANY_REDIS, idempotentIdsAtMs: null });
  const idle = Math.floor(keyspace.idleSeconds(ref, nowMs));
  const facts = [
    `Value at:0x${ref.toString(16)}`,
    "refcount:1",
    `encoding:${type.encoding(keyspace, ref)}`,
    // As in Redis, the length excludes the type byte.
    `serializedlength:${Math.max(0, packed.bytes.length - 1)}`,
    `lru:${(Math.floor(nowMs / 1000) - idle) & LRU_CLOCK_MASK}`,
    `lru_seconds_idle:${idle}`,
  ];
  return reply.simple(facts.join(" "));
}

/** Unlike in Redis, RELOAD loads nothing. It only proves that a snapshot can be written. */
function runReload(context: LaterContext): void {
  const { argv, reply, server } = context;
  const options = ["MERGE", "NOFLUSH", "NOSAVE"];
  for (let index = 2; index < argv.count; index++) {
    if (options.some((option) => argv.isWord(index, option))) continue;
    return reply.error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.");
  }
  const answer = answerLater(context);
  server.replica.saves.save((errorText) => {
    answer((later) => (errorText === null ? later.ok() : later.error(`ERR ${errorText}`)));
  });
}

function runSetActiveExpire({ argv, reply, server }: LaterContext): void {
  server.replica.expiresActively = Number.parseInt(argv.latin1(2), 10) !== 0;
  reply.ok();
}

function runSleep({ argv, reply, server }: LaterContext): void {
  const seconds = Number.parseFloat(argv.latin1(2));
  if (seconds > SLEEP_SECONDS_MAX) {
    return reply.error(`ERR DEBUG SLEEP takes up to ${SLEEP_SECONDS_MAX} seconds`);
  }
  if (seconds > 0) server.blockProcess(seconds * 1000);
  return reply.ok();
}

const WRONG_TYPE_NAME =
  "ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false";

type Sample = (context: LaterContext) => void;

/** DEBUG PROTOCOL: a reply of each RESP type. Client libraries test their parsers with them, so they match Redis exactly. */
const SAMPLES: Readonly<Record<string, Sample>> = {
  string: ({ reply }) => reply.bulkText("Hello World"),
  integer: ({ reply }) => reply.integer(12345),
  // oxlint-disable-next-line approx-constant -- Redis says this, and not pi
  double: ({ reply }) => reply.double(3.141),
  bignum: ({ reply }) => reply.bigNumber("1234567999999999999999999999999999999"),
  null: ({ reply }) => reply.nullBulk(),
  array: ({ reply }) => replyValue(reply, [0, 1, 2]),
  set: ({ reply }) => replyValue(reply, setOf([0, 1, 2])),
  map: ({ reply }) => mapOf([0, 1, 2].map((number) => [number, number === 1]))(reply),
  attrib: ({ reply, client }) => {
    // RESP2 has no attributes.
    if (client.protocol === 3) reply.raw?.(ATTRIBUTE);
    reply.bulkText("Some real reply following the attribute");
  },
  push: ({ reply, client }) => {
    if (client.protocol === 2) return reply.error("ERR RESP2 is not supported by this command");
    reply.bulkText("Some real reply following the push reply");
    reply.push(2);
    reply.bulkText("server-cpu-usage");
    return reply.integer(42);
  },
  verbatim: ({ reply }) => reply.verbatim("txt", "This is a verbatim\nstring"),
  true: ({ reply }) => reply.boolean(true),
  false: ({ reply }) => reply.boolean(false),
};

const ATTRIBUTE = Buffer.from("|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n");

export function replySample(context: LaterContext): void {
  const name = context.argv.latin1(2).toLowerCase();
  if (Object.hasOwn(SAMPLES, name)) SAMPLES[name](context);
  else context.reply.error(WRONG_TYPE_NAME);
}

function isLocal({ origin }: ClientView): boolean {
  return origin !== "remote";
}

const NOT_ALLOWED =
  'ERR DEBUG command not allowed. If the enable-debug-command option is set to "local", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.';

/** DEBUG: the subcommands that client libraries use in their tests. It requires `enable-debug-command`. */
export const debug: EdgeCommand = edge("debug", "server", {
  answersLater: (argv) => argv.isWord(1, "RELOAD") || argv.isWord(1, "LOADAOF"),
  summary: "Provides debugging subcommands for testing clients",
  differs:
    "has `DIGEST`, `DIGEST-VALUE`, `ERROR`, `LOADAOF`, `OBJECT`, `PROTOCOL`, `QUICKLIST-PACKED-THRESHOLD`, `RELOAD`, `SET-ACTIVE-EXPIRE` and `SLEEP`, the last one for up to 10 seconds",
  complexity: "Depends on the subcommand",
  since: "1.0.0",
  arity: -2,
  flags: ["admin", "noscript", "loading", "stale"],
  databasesOf: () => ALL_DATABASES,
  docFlags: ["syscmd"],
  run(context: LaterContext) {
    const { argv, reply, server, client } = context;
    const allowed = server.settings.get("enable-debug-command");
    const isAllowed = allowed === "yes" || (allowed === "local" && isLocal(client));
    if (!isAllowed) return reply.error(NOT_ALLOWED);
    const word = DEBUG_WORDS.find(({ name }) => argv.isWord(1, name));
    const [least = 0, most = 0] = word?.argumentCounts ?? [];
    const given = argv.count - 2;
    if (word === undefined || given < least || given > most) {
      return reply.error(subcommandSyntaxText(argv, "DEBUG"));
    }
    return word.run(context);
  },
});
