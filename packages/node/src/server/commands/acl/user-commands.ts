/** The ACL subcommands that change, list, save and load users. */
import { createUserTable, lockoutOf, type SelectorDescription } from "@ferrite/acl";
import { edge, type LaterContext, type LateAnswer } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { secretsFrom } from "../../../engine/commands/secret-arguments.ts";
import type { UsersProposal } from "../../../engine/state-machine/internal-writes.ts";
import { levelForRules, newCommandRefusal } from "./new-commands.ts";
import {
  answerLater,
  bytesOf,
  okOrError,
  replyValue,
  setOf,
  type ReplyFields,
} from "../replies.ts";

const MALFORMED_NAME = "ERR Usernames can't contain spaces or null characters";
/** Matches the whitespace of C's `isspace`, and the zero byte. */
const NOT_IN_A_NAME = /[\0\t-\r ]/;

const FACTS = {
  group: "server",
  since: "6.0.0",
  flags: ["admin", "noscript", "loading", "stale"],
  complexity: "O(N) where N is the number of users",
} as const;

/**
 * ACL SETUSER username [rule ...]
 * Applies all rules or none. Passwords are hashed before anything leaves this node. OK means that the rules are in
 * force on every reachable node.
 */
export const aclSetuser: EdgeCommand = edge("acl|setuser", FACTS, {
  answersLater: true,
  summary: "Creates a user or modifies its rules",
  differs:
    "the change applies cluster-wide before the reply is sent; accepts additional rules " +
    "([users.md](../operating/users.md#rules)) and rejects some that Redis interprets in an " +
    "unintended way",
  complexity: "O(N) where N is the number of rules given",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  syntax: "username [rule...]",
  history: [
    ["6.2.0", "Added channel patterns."],
    ["7.0.0", "Added selectors and separate read and write permissions."],
  ],
  secretsOf: secretsFrom(2),
  skipsAudit: true,
  run(context) {
    const { argv, reply, server } = context;
    const name = argv.latin1(2);
    if (NOT_IN_A_NAME.test(name)) return reply.error(MALFORMED_NAME);
    const rules: string[] = [];
    for (let index = 3; index < argv.count; index++) rules.push(argv.latin1(index));
    const { access } = server;
    // Reject invalid rules before paying for hashing and replication. Apply validates them again, against the state at
    // that time.
    const problem = access.users().checkRules(name, rules, server.nowMs());
    if (problem !== null) return reply.error(problem);
    const answer = answerLater(context);
    void access.prepareRules(rules, access.users().get(name)).then((prepared) => {
      if (!prepared.ok) return answer((later) => later.error(prepared.errorText));
      return propose(context, { kind: "set", name, rules: prepared.rules }, answer);
    });
  },
});

/** ACL DELUSER username [username ...]: closes the users' connections on every node before it replies. */
export const aclDeluser: EdgeCommand = edge("acl|deluser", FACTS, {
  answersLater: true,
  summary: "Removes users",
  differs:
    "the change applies cluster-wide, and the user's connections are closed, before the reply " +
    "is sent",
  complexity: "O(1) for each user",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  syntax: "username...",
  skipsAudit: true,
  run(context) {
    const { argv, reply } = context;
    const names: string[] = [];
    for (let index = 2; index < argv.count; index++) {
      const name = argv.latin1(index);
      if (name === "default") return reply.error("ERR The 'default' user cannot be removed");
      names.push(name);
    }
    return propose(context, { kind: "delete", names }, answerLater(context));
  },
});

/** ACL GETUSER username: the fields of Redis, followed by Ferrite's limits if the user has any. */
export const aclGetuser: EdgeCommand = edge("acl|getuser", FACTS, {
  summary: "Returns information about the rules of a user",
  differs:
    "returns command rules as they were entered, slow password hashes, and limits that Redis " +
    "does not have",
  complexity: "O(N) where N is the number of rules and passwords of the user",
  syntax: "username",
  history: [
    ["6.2.0", "Added channel patterns."],
    ["7.0.0", "Added selectors; patterns are returned in rule syntax."],
  ],
  run({ argv, reply, server }) {
    const user = server.access.users().get(argv.latin1(2));
    if (user === undefined) return reply.nullBulk();
    const [own, ...selectors] = user.selectors();
    // The limits have the units of the ACL rules: Unix seconds, connections, and commands per second.
    const limit = (value: number): number | undefined => (value > 0 ? value : undefined);
    replyValue(reply, {
      flags: setOf(user.flags()),
      passwords: user.passwords.map(bytesOf),
      ...selectorFacts(own),
      selectors: selectors.map(selectorFacts),
      "expire-at": limit(Math.ceil(user.expiresAtMs / 1000)),
      "max-clients": limit(user.clientsMax),
      "ops-per-sec": limit(user.operationsPerSecondMax),
      "work-limit": limit(user.workMsMax),
      "work-per-sec": limit(user.workMsPerSecondMax),
    });
  },
});

/** Three fields, plus Valkey's `databases` if the selector restricts them. */
function selectorFacts({ commands, keys, channels, databases }: SelectorDescription): ReplyFields {
  return {
    commands: bytesOf(commands),
    keys: bytesOf(keys),
    channels: bytesOf(channels),
    databases,
  };
}

/** ACL LIST: sorted by user name. */
export const aclList: EdgeCommand = edge("acl|list", FACTS, {
  summary: "Lists all users in ACL file format",
  differs: "returns command rules as they were entered, and slow password hashes",
  run: ({ reply, server }) => {
    const users = server.access.users().all();
    replyValue(
      reply,
      users.map((user) => bytesOf(user.describe())),
    );
  },
});

/** ACL USERS: sorted bytewise. */
export const aclUsers: EdgeCommand = edge("acl|users", FACTS, {
  summary: "Lists the names of all users",
  run: ({ reply, server }) => {
    const users = server.access.users().all();
    replyValue(
      reply,
      users.map((user) => bytesOf(user.name)),
    );
  },
});

/**
 * ACL LOAD: replaces the cluster's users with the ones in this node's ACL file. One invalid line rejects the whole
 * file.
 */
export const aclLoad: EdgeCommand = edge("acl|load", FACTS, {
  answersLater: true,
  summary: "Reloads all users from the ACL file",
  differs:
    "replaces the users of the whole cluster, unless that would lock out the caller; without `aclfile` it reads `acl.conf` in the data directory",
  skipsAudit: true,
  run(context) {
    const { server, client } = context;
    const answer = answerLater(context);
    const refusalOf = (lines: readonly string[]): string | null =>
      lockoutRefusal({ server, client }, lines);
    void server.access.file.read(refusalOf).then((file) => {
      if (!file.ok) return answer((reply) => reply.error(file.errorText));
      return propose(context, { kind: "replace", lines: file.lines }, answer);
    });
  },
});

type Caller = Pick<LaterContext, "server" | "client">;

/** Returns an error if the caller could not undo the load afterwards. Apply reports lines that exceed a limit. */
function lockoutRefusal({ server, client }: Caller, lines: readonly string[]): string | null {
  const users = createUserTable(server.access.catalogue);
  if (client.user === null || !users.replaceAll(lines, server.nowMs()).ok) return null;
  const logsInByCertificate =
    Boolean(client.tls?.certificate) && server.settings.get("tls-auth-clients-user") !== "off";
  const problem = lockoutOf(users.get(client.user), server.access.catalogue, logsInByCertificate);
  return problem === null
    ? null
    : `ERR The ACL file would lock you out, because it ${problem}. The users were not changed. Log in as an ` +
        "administrator that the file keeps, or add its users with `ferrite user import`";
}

/** ACL SAVE: writes all users to this node's ACL file. */
export const aclSave: EdgeCommand = edge("acl|save", FACTS, {
  answersLater: true,
  summary: "Writes all users to the ACL file",
  differs: "without `aclfile` it writes `acl.conf` in the data directory",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run: (context) => {
    const answer = answerLater(context);
    void context.server.access.file.save().then((errorText) => answer(okOrError(errorText)));
  },
});

/** Proposes a change, and replies once every reachable node has applied it. A deletion replies with the number of users. */
function propose(
  { server, client }: LaterContext,
  proposal: UsersProposal,
  answer: LateAnswer,
): void {
  const { access, replica } = server;
  const level = (): number =>
    levelForRules(replica.membership.featureLevel(), server.shards.slots.record?.map.shards ?? []);
  const refusal = newCommandRefusal(proposal, access.catalogue, level);
  if (refusal !== null) return answer(okOrError(refusal));
  access.propose(proposal, client, (outcome) => {
    if (outcome.ok && proposal.kind === "delete") answer((reply) => reply.integer(outcome.count));
    else answer(okOrError(outcome.ok ? null : outcome.errorText));
  });
}
