import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, LaterContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { secretsFrom } from "../secret-arguments.ts";
import { awaitLogin } from "./authentication.ts";

/** AUTH [username] password */
export const auth: EdgeCommand = {
  kind: "edge",
  answersLater: true,
  name: "auth",
  summary: "Authenticates the connection",
  differs: "failed attempts are throttled ([security.md](../operating/security.md#before-login))",
  complexity: "O(N) where N is the number of passwords of the user",
  since: "1.0.0",
  group: "connection",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [
    { name: "username", type: "string", since: "6.0.0", flags: ["optional"] },
    { name: "password", type: "string" },
  ],
  secretsOf: secretsFrom(1),
  history: [["6.0.0", "Added the username argument."]],
  run: runAuth,
};

function runAuth(context: LaterContext): void {
  const { argv, reply, server } = context;
  if (argv.count > 3) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const user = argv.count === 3 ? argv.latin1(1) : "default";
  const password = Buffer.from(argv.bytes(argv.count - 1));
  const login = { user, password, command: argv.latin1(0), isNameless: argv.count === 2 };
  awaitLogin(context, server.access.logIn(login, context.client), (errorText) => {
    if (errorText === null) reply.ok();
    else reply.error(errorText);
  });
}
