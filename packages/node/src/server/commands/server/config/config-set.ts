import type { NewCommandsPolicy } from "@ferrite/acl";
import { edge, type LaterContext } from "../../edge-command.ts";
import type { EdgeCommand } from "../../../../engine/commands/command.ts";
import type { Reply } from "../../../../engine/resp/reply.ts";
import { isIncomplete } from "../../../../cluster/shards/shards-view.ts";
import {
  agreedField,
  KEYSPACE_EVENTS,
  MAX_MEMORY,
  settingsWords,
  SHARED_FIELDS,
} from "../../../../engine/commands/agreed-settings.ts";
import type { AgreedChange } from "../../../../cluster/replica/metadata/replicated-settings.ts";
import { SYNTAX_ERROR } from "../../../../engine/commands/error-texts.ts";
import { secretSettings } from "../../../../engine/commands/secret-arguments.ts";
import { readEventClasses } from "../../../../engine/commands/key-event.ts";
import { sharedLevel } from "../../../../engine/commands/shared-level.ts";
import { RELEASED_LEVEL } from "../../../../engine/feature-level.ts";
import { configuresAtOnce } from "../../../../engine/replay/level-rules.ts";
import {
  InternalWrite,
  usersWriteWords,
} from "../../../../engine/state-machine/internal-writes.ts";
import { answerLater } from "../../replies.ts";

/** Matches the part of a quoted name that Redis omits from an error: from a zero byte to the closing quote. */
const REST_OF_NAME = /^([^\0]*)\0.*?(?='(?:\) - |$))/s;

export const configSet: EdgeCommand = edge("config|set", "server", {
  answersLater: true,
  summary: "Changes settings",
  differs:
    "`maxmemory` and the cluster-wide settings change on all nodes of all shards " +
    "([configuration.md](configuration.md#collections-and-eviction)); a setting that would have " +
    "no effect in Ferrite is rejected with an explanation",
  complexity: "O(N) where N is the number of settings given",
  since: "2.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: "<data: parameter value>...",
  secretsOf: secretSettings,
  history: [["7.0.0", "Accepts multiple settings at once."]],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  skipsAudit: true,
  run(context) {
    const { argv, reply } = context;
    if (argv.count % 2 !== 0) return reply.error(SYNTAX_ERROR);
    const pairs: [string, string][] = [];
    for (let index = 2; index < argv.count; index += 2) {
      // Names are latin1, so that an error quotes their exact bytes. Values are UTF-8, because they may be paths.
      pairs.push([argv.latin1(index), argv.utf8(index + 1)]);
    }
    const blocked = context.server.audit.refusal();
    if (blocked !== null && !isAuditPolicyChange(pairs)) return reply.error(blocked);
    return set(context, pairs);
  },
});

const USER_GONE = "NOPERM your user was deleted; nothing was changed";
const REQUIREPASS = "requirepass";
const NEW_COMMANDS = "acl-new-commands";

type Pairs = readonly (readonly [string, string])[];
type Server = LaterContext["server"];
type Caller = Pick<LaterContext, "server" | "client">;

/** An administrator must be able to change `audit-on-failure` while the audit log is unwritable. */
function isAuditPolicyChange(pairs: Pairs): boolean {
  return pairs.every(([name]) => name.toLowerCase() === "audit-on-failure");
}

/** Validates all pairs, commits the cluster-wide ones and then changes this node's, because only the commit can fail after validation. */
function set(context: LaterContext, pairs: Pairs): void {
  const { server, client } = context;
  const caller = { server, client };
  const before = pairs.map(([name]) => server.settings.get(name) ?? "");
  const isAtOnce = isUpgraded(server);
  const isClusterLimit = (name: string): boolean => isAtOnce && name.toLowerCase() === MAX_MEMORY;
  const shared = pairs.filter(([name]) => isClusterWide(name) || isClusterLimit(name));
  // A node derives its own limit from the cluster's when it applies the entry.
  const own = pairs.filter(([name]) => !isClusterLimit(name)).map(withoutPassword);
  const finish = (errorText: string | null): string | null => {
    const problem =
      errorText === null || isIncomplete(errorText) ? server.settings.set(own) : errorText;
    record(caller, pairs, problem, before);
    return problem?.replace(REST_OF_NAME, "$1") ?? errorText;
  };
  const invalid = server.settings.check(pairs);
  const preparing = server.settings.prepare(pairs);
  if (invalid !== null || (preparing === null && shared.length === 0))
    return replyWith(context.reply, finish(invalid));
  const answer = answerLater(context);
  const change = async (): Promise<void> => {
    const problem = preparing === null ? null : await preparing;
    // The change is completed even if its client has disconnected meanwhile.
    const errorText = finish(
      problem ?? (await (isAtOnce ? commit : commitInSteps)(caller, shared)),
    );
    answer((reply) => replyWith(reply, errorText));
  };
  return void change();
}

function replyWith(reply: Reply, errorText: string | null): void {
  if (errorText === null) reply.ok();
  else reply.error(errorText);
}

/** False during an upgrade from release 0.4.0. A cluster that is still forming has no such member. */
function isUpgraded({ replica, shards }: Server): boolean {
  const map = shards.slots.record?.map;
  const ownLevel = replica.membership.featureLevel();
  const level = Math.min(
    ownLevel,
    shards.firstShardLevel ?? Infinity,
    map === undefined ? Infinity : sharedLevel(map),
  );
  return configuresAtOnce(level) || ownLevel < RELEASED_LEVEL;
}

function isOfUsers(name: string): boolean {
  return [REQUIREPASS, NEW_COMMANDS].includes(name.toLowerCase());
}

function isClusterWide(name: string): boolean {
  return (
    name.toLowerCase() === KEYSPACE_EVENTS || isOfUsers(name) || agreedField(name) !== undefined
  );
}

/** The cluster stores the password's hash. The node's settings only record that one is set. */
function withoutPassword(pair: Pairs[number]): Pairs[number] {
  const [name, value] = pair;
  return name.toLowerCase() === REQUIREPASS && value !== "" ? [name, "(set)"] : pair;
}

/** Commits cluster-wide pairs in one log entry. */
async function commit({ server, client }: Caller, pairs: Pairs): Promise<string | null> {
  const { access } = server;
  const valueOf = (wanted: string): string | undefined =>
    pairs.find(([name]) => name.toLowerCase() === wanted)?.[1];
  const changes = agreedChanges(server, pairs);
  const password = valueOf(REQUIREPASS);
  const policy = valueOf(NEW_COMMANDS)?.toLowerCase() as NewCommandsPolicy | undefined;
  const others: (readonly string[])[] = [];
  if (changes.length > 0) others.push([InternalWrite.ChangeSettings, ...settingsWords(changes)]);
  if (password !== undefined) {
    if (policy !== undefined) others.push(usersWriteWords(access.policyProposal(policy)));
    return access.setRequirepass(password, client, others);
  }
  if (policy !== undefined) return access.setNewCommandsPolicy(policy, client, others);
  if (changes.length === 0) return null;
  const user = client.user === null ? undefined : access.users().get(client.user);
  return user === undefined ? USER_GONE : changeClusterSettings(server, changes, user.id);
}

/**
 * Release 0.4.0 needs an entry for the settings and one for each change of users. This stops at the first failure. A change that
 * reached only some shards does not count as one.
 */
async function commitInSteps(caller: Caller, pairs: Pairs): Promise<string | null> {
  const ofUsers = pairs.filter(([name]) => isOfUsers(name));
  const settings = pairs.filter(([name]) => !isOfUsers(name));
  let incomplete: string | null = null;
  for (const step of [settings, ...ofUsers.map((pair) => [pair])]) {
    const errorText = await commit(caller, step);
    if (errorText !== null && !isIncomplete(errorText)) return errorText;
    incomplete = errorText ?? incomplete;
  }
  return incomplete;
}

function agreedChanges(server: Server, pairs: Pairs): readonly AgreedChange[] {
  return pairs.flatMap(([name, text]): AgreedChange[] => {
    if (name.toLowerCase() === KEYSPACE_EVENTS)
      return [["keyspaceEvents", String(readEventClasses(text))]];
    const field = name.toLowerCase() === MAX_MEMORY ? "maxMemoryBytes" : agreedField(name);
    // Replicate the canonical text, with units and case normalized by this node.
    return field === undefined ? [] : [[field, server.settings.printed(name, text)]];
  });
}

/**
 * Commits cluster-wide settings, for CONFIG SET and for a node whose configuration has changed. Resolves when every member in contact
 * with its leader has them.
 */
export async function changeClusterSettings(
  server: Server,
  changes: readonly AgreedChange[],
  userId: number,
): Promise<string | null> {
  const map = server.shards.slots.record?.map;
  // A shard keeps some settings to itself before it has joined, and while its map is that of release 0.3.0.
  const sharesAll =
    map === undefined ? !server.shards.isSecondary : map.sharedSettings !== undefined;
  const shared = changes.filter(
    ([field]) => sharesAll || SHARED_FIELDS.some((other) => other === field),
  );
  const actor = { userId, aclRevision: server.access.users().revision };
  const sharedError =
    shared.length === 0
      ? null
      : await new Promise<string | null>((resolve) =>
          server.shards.changeSettings(shared, actor, resolve),
        );
  const own = changes.filter((change) => !shared.includes(change));
  if (own.length === 0 || (sharedError !== null && !isIncomplete(sharedError))) return sharedError;
  const ownError = await new Promise<string | null>((resolve) =>
    server.replica.settings.propose(own, userId, resolve),
  );
  return ownError ?? sharedError;
}

function record(
  { server, client }: Caller,
  pairs: Pairs,
  problem: string | null,
  before: readonly string[],
): void {
  pairs.forEach(([name, after], index) => {
    const change = { name: name.toLowerCase(), before: before[index], after };
    const refused = problem === null ? change : { ...change, refusal: problem };
    server.access.recordSetting(client, refused);
  });
}
