import { presentedMode, presentedRole } from "../presentation.ts";
import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import { secretsAfterAuth } from "../../../engine/commands/secret-arguments.ts";
import { awaitLogin } from "./auth.ts";
import type { Login } from "../../../security/authentication/authenticator.ts";
import { INVALID_CLIENT_NAME, isPrintable } from "./client-identity.ts";
import { replyValue } from "../replies.ts";

const NOT_A_VERSION = "ERR Protocol version is not an integer or out of range";
const UNKNOWN_VERSION = "NOPROTO unsupported protocol version";
const LOGIN_FIRST =
  "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> " +
  "AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol " +
  "version at the same time";

export const hello: EdgeCommand = edge("hello", "connection", {
  // Only a request with a version and `AUTH username password` can wait for a login.
  answersLater: (argv) => argv.count > 4,
  summary: "Selects RESP2 or RESP3, and optionally authenticates and names the connection",
  differs: "failed `AUTH` attempts are throttled, as with the `AUTH` command",
  since: "6.0.0",
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  syntax: "[arguments: protover:integer [AUTH <auth: username password>] [SETNAME clientname]]",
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
    const options = readOptions(argv);
    if (typeof options === "string") return reply.error(options);
    const { login, name } = options;
    const outcome = login === null ? null : context.server.access.logIn(login, context.client);
    if (outcome === null) return greet(context, reply, version, name);
    awaitLogin(context, outcome, (errorText) => {
      if (errorText === null) greet(context, reply, version, name);
      else reply.error(errorText);
    });
  },
});

/** Returns the last option of each kind, or an error text. The password is copied, because it is checked later. */
function readOptions(argv: Argv): { login: Login | null; name: string | null } | string {
  let login: Login | null = null;
  let name: string | null = null;
  for (let index = 2; index < argv.count; index++) {
    const more = argv.count - 1 - index;
    if (argv.isWord(index, "AUTH") && more >= 2) {
      const password = Buffer.from(argv.bytes(index + 2));
      login = { user: argv.latin1(index + 1), password, command: argv.latin1(0) };
      index += 2;
    } else if (argv.isWord(index, "SETNAME") && more >= 1) {
      name = argv.latin1(++index);
      if (!isPrintable(name)) return INVALID_CLIENT_NAME;
    } else return `ERR Syntax error in HELLO option '${quotedArgument(argv, index)}'`;
  }
  return { login, name };
}

function greet(
  { client, server }: LaterContext,
  reply: Reply,
  version: 2 | 3,
  name: string | null,
): void {
  if (client.user === null) return reply.error(LOGIN_FIRST);
  if (name !== null) client.name = name;
  client.protocol = version;
  const zone = server.settings.get("availability-zone") ?? "";
  const mode = presentedMode({ server, client });
  const role = presentedRole({ server, client }) === "replica" ? "replica" : "master";
  replyValue(reply, {
    server: "redis",
    version: server.redisVersion,
    proto: version,
    id: client.id,
    mode,
    role: mode === "sentinel" ? undefined : role,
    modules: [],
    // The CLI reads this if its user may not run FERRITE.STATUS.
    ferrite_sharded: mode === "cluster" && !server.shards.isSharded ? "no" : undefined,
    availability_zone: zone === "" ? undefined : zone,
  });
}
