import { presentedRole } from "../presentation.ts";
import { arg, block, edge, optional } from "../builders.ts";
import type { EdgeCommand, LaterContext } from "../command.ts";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import { parseInteger } from "../arguments/integer.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { secretsAfterAuth } from "../secret-arguments.ts";
import { awaitLogin, type LoginOutcome } from "./auth.ts";
import type { Login } from "../views/access-view.ts";
import { INVALID_CLIENT_NAME, isPrintable } from "./client-identity.ts";

const NOT_A_VERSION = "ERR Protocol version is not an integer or out of range";
const UNKNOWN_VERSION = "NOPROTO unsupported protocol version";
const LOGIN_FIRST =
  "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> " +
  "AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol " +
  "version at the same time";

/** The limit for AUTH options in one HELLO. Checking and recording each one blocks the event loop. */
export const HELLO_LOGINS_MAX = 10_000;

/** HELLO [protover [AUTH username password] [SETNAME clientname]] */
export const hello: EdgeCommand = edge("hello", "connection", {
  // Only a request with a version and `AUTH username password` can wait for a login.
  answersLater: (argv) => argv.count > 4,
  summary: "Selects RESP2 or RESP3, and optionally authenticates and names the connection",
  differs:
    "failed `AUTH` attempts are throttled, as with the `AUTH` command; the option may appear at " +
    "most 10,000 times",
  complexity: "O(1)",
  since: "6.0.0",
  arity: -1,
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  arguments: [
    optional(
      block(
        "arguments",
        arg("protover", "integer"),
        {
          ...optional(block("auth", arg("username", "string"), arg("password", "string"))),
          token: "AUTH",
        },
        optional(arg("clientname", "string", "SETNAME")),
      ),
    ),
  ],
  secretsOf: secretsAfterAuth,
  history: [["6.2.0", "The protocol version became optional."]],
  run(context: LaterContext) {
    const { argv, reply } = context;
    let version: 2 | 3 = context.client.protocol;
    if (argv.count >= 2) {
      const asked = parseInteger(argv.buffer, argv.starts[1], argv.ends[1]);
      if (asked === null) return reply.error(NOT_A_VERSION);
      if (asked !== 2 && asked !== 3) return reply.error(UNKNOWN_VERSION);
      version = asked;
    }
    const steps = readSteps(argv).toReversed();
    if (steps.filter(({ kind }) => kind === "auth").length > HELLO_LOGINS_MAX) {
      return reply.error(`ERR HELLO accepts AUTH at most ${HELLO_LOGINS_MAX} times`);
    }
    takeSteps(context, reply, { steps, version });
  },
});

/** One option. As in Redis, each option takes effect before the next one is checked. */
type Step =
  | { readonly kind: "auth"; readonly login: Login }
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "unknown"; readonly text: string };

/** Copies the options, because passwords are checked after the request's buffer has been reused. */
function readSteps(argv: Argv): Step[] {
  const steps: Step[] = [];
  for (let index = 2; index < argv.count; index++) {
    const more = argv.count - 1 - index;
    if (argv.isWord(index, "AUTH") && more >= 2) {
      const password = Buffer.from(argv.bytes(index + 2));
      const login = { user: argv.latin1(index + 1), password, command: argv.latin1(0) };
      steps.push({ kind: "auth", login });
      index += 2;
    } else if (argv.isWord(index, "SETNAME") && more >= 1) {
      steps.push({ kind: "name", name: argv.latin1(index + 1) });
      index += 1;
    } else {
      steps.push({ kind: "unknown", text: quotedArgument(argv, index) });
      return steps;
    }
  }
  return steps;
}

/** `steps` is reversed, so that taking the next one is O(1). There may be hundreds of thousands. */
function takeSteps(
  context: LaterContext,
  reply: Reply,
  plan: { readonly steps: Step[]; readonly version: 2 | 3 },
): void {
  for (let step = plan.steps.pop(); step !== undefined; step = plan.steps.pop()) {
    const outcome = takeStep(context, step);
    if (outcome === null) continue;
    return awaitLogin(context, outcome, (errorText) => {
      if (errorText === null) takeSteps(context, reply, plan);
      else reply.error(errorText);
    });
  }
  greet(context, reply, plan.version);
}

function takeStep({ client, server }: LaterContext, step: Step): LoginOutcome {
  if (step.kind === "auth") return server.access.logIn(step.login, client);
  if (step.kind === "unknown") return `ERR Syntax error in HELLO option '${step.text}'`;
  if (!isPrintable(step.name)) return INVALID_CLIENT_NAME;
  client.name = step.name;
  return null;
}

function greet({ client, server }: LaterContext, reply: Reply, version: 2 | 3): void {
  if (client.user === null) {
    reply.error(LOGIN_FIRST);
    return;
  }
  client.protocol = version;
  const zone = server.settings.get("availability-zone") ?? "";
  reply.map((client.sentinel === null ? 7 : 6) + Number(zone !== ""));
  reply.bulkText("server");
  reply.bulkText("redis");
  reply.bulkText("version");
  reply.bulkText(server.redisVersion);
  reply.bulkText("proto");
  reply.integer(version);
  reply.bulkText("id");
  reply.integer(client.id);
  reply.bulkText("mode");
  if (client.sentinel === null) {
    reply.bulkText(server.shards.isSharded ? "cluster" : "standalone");
    reply.bulkText("role");
    reply.bulkText(presentedRole({ server, client }) === "replica" ? "replica" : "master");
  } else {
    reply.bulkText("sentinel");
  }
  reply.bulkText("modules");
  reply.array(0);
  if (zone === "") return;
  reply.bulkText("availability_zone");
  reply.bulkText(zone);
}
