/** REPLCONF and SYNC, as far as `redis-cli --rdb` uses them. */
import { Verdict } from "@ferrite/acl";
import { LEVEL_0_2 } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext, LaterContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { quotedArgument } from "../registry/refusal.ts";
import type { ClientView } from "../views/client-view.ts";

const NO_REPLICAS =
  "ERR Redis cannot replicate from Ferrite; to copy the data, use `redis-cli --rdb` 6.2 or later, or `ferrite export`";
const SYNC_REQUEST = [Buffer.from("sync")];
const MARK_BYTES = 20;

/** Clients that want only the file. A real replica would download it again and again. */
const downloaders = new WeakSet<ClientView>();

const SHARED = {
  kind: "edge",
  differs: "serves only `redis-cli --rdb`; the ACL rules for `FERRITE.BACKUP BEGIN` apply",
  group: "server",
  needsLevel: LEVEL_0_2,
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  authorizedAs: "ferrite.backup|begin",
} as const;

export const replconf: EdgeCommand = {
  ...SHARED,
  name: "replconf",
  summary: "Prepares the download of an RDB file",
  complexity: "O(1)",
  since: "3.0.0",
  arity: -1,
  flags: ["admin", "noscript", "loading", "stale", "allow_busy"],
  docFlags: ["syscmd"],
  run: runReplconf,
};

export const sync: EdgeCommand = {
  ...SHARED,
  name: "sync",
  summary: "Sends all keys as an RDB file and closes the connection",
  complexity: "",
  since: "1.0.0",
  arity: 1,
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  readsAllKeys: true,
  answersLater: true,
  run: runSync,
};

function runReplconf({ argv, client, reply }: EdgeContext): void {
  if (argv.count % 2 === 0) return reply.error(SYNTAX_ERROR);
  for (let index = 1; index < argv.count; index += 2) {
    if (argv.isWord(index, "RDB-ONLY") && argv.isWord(index + 1, "1")) downloaders.add(client);
    else if (!argv.isWord(index, "CAPA"))
      return reply.error(`ERR Unrecognized REPLCONF option: ${quotedArgument(argv, index)}`);
  }
  return reply.ok();
}

function runSync(context: LaterContext): void {
  const { client, server, reply } = context;
  if (!downloaders.has(client)) return reply.error(NO_REPLICAS);
  let isGone = false;
  const waiting = context.defer(() => {
    isGone = true;
  });
  const isWanted = (): boolean => {
    const user = server.access.users().get(client.user ?? "");
    const judgement = user === undefined ? null : server.access.evaluate(user, SYNC_REQUEST);
    return !isGone && judgement?.kind === "judged" && judgement.verdict === Verdict.Allowed;
  };
  const mark = server.randomBytes(MARK_BYTES).toString("hex");
  return server.replica.sendRdb({ client, mark, isWanted }, (errorText) => {
    if (isGone) return;
    if (errorText === null) client.close(true);
    else reply.error(errorText);
    waiting.resume();
  });
}
