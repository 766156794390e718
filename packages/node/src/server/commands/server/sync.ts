/** The commands with which a replica or `redis-cli --rdb` asks for the data. */
import { Verdict } from "@ferrite/acl";
import { LEVEL_0_2, LEVEL_0_4 } from "../../../engine/feature-level.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { edge, type EdgeContext, type LaterContext } from "../edge-command.ts";
import { integerAt } from "../../../engine/commands/arguments/integer.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import type { ReplicaHandshake, SyncRequest } from "../../../cluster/replica/replica-view.ts";

const SYNC_REQUEST = [Buffer.from("sync")];
const HOST = /^[\w.:-]{1,255}$/;
const VERSION = /^\d{1,3}\.\d{1,2}\.\d{1,3}$/;

const handshakes = new WeakMap<ClientView, ReplicaHandshake>();

const SHARED = {
  differs: "the ACL rules for `FERRITE.BACKUP BEGIN` apply",
  group: "server",
  complexity: "",
  needsLevel: LEVEL_0_2,
  authorizedAs: "ferrite.backup|begin",
} as const;

export const replconf: EdgeCommand = edge("replconf", SHARED, {
  summary: "Configures a replica's connection, or acknowledges its offset",
  complexity: "O(1)",
  since: "3.0.0",
  arity: -1,
  flags: ["admin", "noscript", "loading", "stale", "allow_busy"],
  docFlags: ["syscmd"],
  skipsAudit: true,
  run: runReplconf,
});

export const sync: EdgeCommand = edge("sync", SHARED, {
  summary: "Sends all keys as an RDB file, and then every change",
  since: "1.0.0",
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  readsAllKeys: true,
  answersLater: true,
  run: (context: LaterContext) => runSync(context, null),
});

export const psync: EdgeCommand = edge("psync", SHARED, {
  summary: "Sends every change after an offset, or all keys first if the offset is unknown",
  differs: `a replica can resume at any node; ${SHARED.differs}`,
  since: "2.8.0",
  needsLevel: LEVEL_0_4,
  arity: -3,
  flags: sync.flags,
  syntax: "replicationid offset:integer",
  readsAllKeys: true,
  answersLater: true,
  run(context: LaterContext): void {
    const { argv, reply } = context;
    const wanted = integerAt(argv, 2);
    if (argv.count > 3) return reply.error("ERR PSYNC FAILOVER is not supported");
    if (Number.isNaN(wanted)) return reply.error(NOT_AN_INTEGER);
    // Redis counts the bytes of the stream from 1.
    return runSync(context, { id: argv.latin1(1), offset: wanted - 1 });
  },
});

function handshakeOf(client: ClientView): ReplicaHandshake {
  if (!handshakes.has(client)) {
    const first = { readsMark: false, wantsStream: true, valkeyVersion: null, host: null, port: 0 };
    handshakes.set(client, {
      ...first,
      isFerrite: false,
      parts: ["keys", "functions"],
      redisVersion: "",
    });
  }
  return handshakes.get(client)!;
}

function runReplconf({ argv, client, reply, server }: EdgeContext): void {
  if (argv.count % 2 === 0) return reply.error(SYNTAX_ERROR);
  const handshake = handshakeOf(client);
  for (let index = 1; index < argv.count; index += 2) {
    const is = (option: string): boolean => argv.isWord(index, option);
    const text = argv.latin1(index + 1);
    const number = integerAt(argv, index + 1);
    // As in Redis, an acknowledgement gets no reply.
    if (is("ACK")) return server.replica.source.acknowledge(client, number || 0);
    if (is("CAPA")) handshake.readsMark ||= argv.isWord(index + 1, "EOF");
    else if (is("RDB-ONLY") && (number === 0 || number === 1)) handshake.wantsStream = number === 0;
    else if (is("RDB-FILTER-ONLY")) {
      const parts = text
        .toLowerCase()
        .split(" ")
        .filter((part) => part !== "");
      if (parts.some((part) => part !== "functions"))
        return reply.error(
          `ERR Unsupported rdb-filter-only option: ${quotedArgument(argv, index + 1)}`,
        );
      handshake.parts = parts;
    } else if (is("ALL-TYPES") && number === 1) handshake.isFerrite = true;
    else if (is("LISTENING-PORT") && number >= 0) handshake.port = number;
    else if (is("IP-ADDRESS") && HOST.test(text)) handshake.host = text;
    else if (is("VERSION") && VERSION.test(text)) handshake.valkeyVersion = text;
    else if (!is("RDB-NO-COMPRESS"))
      return reply.error(`ERR Unrecognized REPLCONF option: ${quotedArgument(argv, index)}`);
  }
  return reply.ok();
}

function runSync(context: LaterContext, position: SyncRequest["position"]): void {
  const { client, server, reply } = context;
  if (client.isReplica) return;
  const handshake = {
    ...handshakeOf(client),
    redisVersion: server.settings.get("repl-redis-version")!,
  };
  const waiting = context.defer(() => undefined);
  const { user: name } = client;
  return server.replica.source.sync({
    client,
    handshake,
    position,
    isWanted(): boolean {
      const user = client.isClosing ? undefined : server.access.users().get(name ?? "");
      const judgement = user === undefined ? null : server.access.evaluate(user, SYNC_REQUEST);
      return judgement?.kind === "judged" && judgement.verdict === Verdict.Allowed;
    },
    answer(errorText): void {
      if (client.isClosing) return;
      if (errorText !== null) reply.error(errorText);
      // A download is closed after its file, and must not end early if its client closes one direction.
      else if (!handshake.wantsStream) return;
      else {
        client.isReplica = true;
        // A reply would become part of the stream.
        client.replyMode = "off";
      }
      waiting.resume();
    },
  });
}
