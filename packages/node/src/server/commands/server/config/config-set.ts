import { edge, type LaterContext } from "../../edge-command.ts";
import type { EdgeCommand } from "../../../../engine/commands/command.ts";
import type { Reply } from "../../../../engine/resp/reply.ts";
import { isIncomplete } from "../../../../cluster/shards/shards-view.ts";
import {
  agreedField,
  KEYSPACE_EVENTS,
  SHARED_FIELDS,
} from "../../../../engine/commands/agreed-settings.ts";
import type { AgreedChange } from "../../../../cluster/replica/metadata/replicated-settings.ts";
import { SYNTAX_ERROR } from "../../../../engine/commands/error-texts.ts";
import { secretSettings } from "../../../../engine/commands/secret-arguments.ts";
import { readEventClasses } from "../../../../engine/commands/key-event.ts";
import { answerLater } from "../../replies.ts";

/** Matches the part of a quoted name that Redis omits from an error: from a zero byte to the closing quote. */
const REST_OF_NAME = /^([^\0]*)\0.*?(?='(?:\) - |$))/s;

export const configSet: EdgeCommand = edge("config|set", "server", {
  answersLater: true,
  summary: "Changes settings",
  differs:
    "cluster-wide settings change on all nodes of all shards " +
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
    const preparing = context.server.settings.prepare(pairs);
    if (preparing !== null) return setPrepared(context, pairs, preparing);
    if (ofCluster(pairs).length === 0) return finish(context, reply, pairs);
    return setInCluster(context, pairs);
  },
});

const USER_GONE = "NOPERM your user was deleted; nothing was changed";

type Pairs = readonly (readonly [string, string])[];

/** Waits until the files that the settings name are validated. If one is invalid, nothing changes. */
function setPrepared(context: LaterContext, pairs: Pairs, preparing: Promise<string | null>): void {
  const { server, client } = context;
  const answer = answerLater(context);
  void preparing
    .then(async (problem) => problem ?? (await replicate({ server, client }, ofCluster(pairs))))
    .then((problem) => {
      answer((reply) => {
        if (problem === null || isIncomplete(problem))
          return finish({ server, client }, reply, pairs, problem);
        record({ server, client }, pairs, problem);
        return reply.error(problem.replace(REST_OF_NAME, "$1"));
      });
    });
}

/** An administrator must be able to change `audit-on-failure` while the audit log is unwritable. */
function isAuditPolicyChange(pairs: Pairs): boolean {
  return pairs.every(([name]) => name.toLowerCase() === "audit-on-failure");
}

function isOfUsers(name: string): boolean {
  return ["requirepass", "acl-new-commands"].includes(name.toLowerCase());
}

function ofCluster(pairs: Pairs): Pairs {
  return pairs.filter(
    ([name]) =>
      name.toLowerCase() === KEYSPACE_EVENTS || isOfUsers(name) || agreedField(name) !== undefined,
  );
}

/** Changes the cluster-wide settings before the local ones, because only the former can fail after validation. */
function setInCluster(context: LaterContext, pairs: Pairs): void {
  const { server, client } = context;
  const problem = server.settings.check(pairs);
  if (problem !== null) return finish(context, context.reply, pairs);
  const answer = answerLater(context);
  void replicate({ server, client }, ofCluster(pairs)).then((errorText) => {
    answer((reply) => {
      if (errorText === null || isIncomplete(errorText))
        finish({ server, client }, reply, pairs, errorText);
      else reply.error(errorText);
    });
  });
}

/** The cluster stores the password's hash. The node's settings only record that one is set. */
function withoutPassword(pair: Pairs[number]): Pairs[number] {
  const [name, value] = pair;
  return name.toLowerCase() === "requirepass" && value !== "" ? [name, "(set)"] : pair;
}

/**
 * Changes the cluster-wide settings together and then the ACL settings, up to the first failure. A change that reached
 * only some shards does not count as a failure.
 */
async function replicate(
  { server, client }: Pick<LaterContext, "server" | "client">,
  pairs: Pairs,
): Promise<string | null> {
  const ofUsers = pairs.filter(([name]) => isOfUsers(name));
  let incomplete =
    ofUsers.length < pairs.length ? await replicateSettings({ server, client }, pairs) : null;
  if (incomplete !== null && !isIncomplete(incomplete)) return incomplete;
  for (const [name, value] of ofUsers) {
    const errorText =
      name.toLowerCase() === "requirepass"
        ? await server.access.setRequirepass(value, client)
        : await server.access.setNewCommandsPolicy(
            value.toLowerCase() === "deny" ? "deny" : "allow",
            client,
          );
    if (errorText !== null && !isIncomplete(errorText)) return errorText;
    incomplete = errorText ?? incomplete;
  }
  return incomplete;
}

async function replicateSettings(
  { server, client }: Pick<LaterContext, "server" | "client">,
  pairs: Pairs,
): Promise<string | null> {
  const user = client.user === null ? undefined : server.access.users().get(client.user);
  if (user === undefined) return USER_GONE;
  const changes = pairs.flatMap(([name, text]): AgreedChange[] => {
    if (name.toLowerCase() === KEYSPACE_EVENTS)
      return [["keyspaceEvents", String(readEventClasses(text))]];
    const field = agreedField(name);
    // Replicate the canonical text, with units and case normalized by this node.
    return field === undefined ? [] : [[field, server.settings.printed(name, text)]];
  });
  return changeClusterSettings(server, changes, user.id);
}

/** Commits cluster-wide settings, for CONFIG SET and for a node whose configuration has changed. */
export async function changeClusterSettings(
  server: LaterContext["server"],
  changes: readonly AgreedChange[],
  userId: number,
): Promise<string | null> {
  const sharesAll = server.shards.slots.record?.map.sharedSettings !== undefined;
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

/** Changes this node's settings, writes the audit records and replies. `incomplete` is the error that replaces OK. */
function finish(
  { server, client }: Pick<LaterContext, "server" | "client">,
  reply: Reply,
  pairs: Pairs,
  incomplete: string | null = null,
): void {
  const before = valuesOf(server, pairs);
  const problem = server.settings.set(pairs.map(withoutPassword));
  record({ server, client }, pairs, problem, before);
  if (problem !== null) reply.error(problem.replace(REST_OF_NAME, "$1"));
  else if (incomplete !== null) reply.error(incomplete);
  else reply.ok();
}

function valuesOf(server: LaterContext["server"], pairs: Pairs): readonly string[] {
  return pairs.map(([name]) => server.settings.get(name) ?? "");
}

function record(
  { server, client }: Pick<LaterContext, "server" | "client">,
  pairs: Pairs,
  problem: string | null,
  before: readonly string[] = valuesOf(server, pairs),
): void {
  pairs.forEach(([name, after], index) => {
    const change = { name: name.toLowerCase(), before: before[index], after };
    const refused = problem === null ? change : { ...change, refusal: problem };
    server.access.recordSetting(client, refused);
  });
}
