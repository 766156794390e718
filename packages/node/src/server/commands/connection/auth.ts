import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { secretsFrom } from "../../../engine/commands/secret-arguments.ts";
import { answerLater } from "../replies.ts";

export const auth: EdgeCommand = edge("auth", "connection", {
  answersLater: true,
  summary: "Authenticates the connection",
  differs:
    "failed attempts are throttled ([users.md](../operating/users.md#brute-force-protection))",
  complexity: "O(N) where N is the number of passwords of the user",
  since: "1.0.0",
  flags: ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"],
  syntax: "[username]@6.0.0 password",
  secretsOf: secretsFrom(1),
  history: [["6.0.0", "Added the username argument."]],
  run(context) {
    const { argv, reply, server } = context;
    if (argv.count > 3) return reply.error(SYNTAX_ERROR);
    const user = argv.count === 3 ? argv.latin1(1) : "default";
    const password = Buffer.from(argv.bytes(argv.count - 1));
    const login = { user, password, command: argv.latin1(0), isNameless: argv.count === 2 };
    awaitLogin(context, server.access.logIn(login, context.client), (errorText) => {
      if (errorText === null) reply.ok();
      else reply.error(errorText);
    });
  },
});

/** An error text, or null on success. */
export type LoginOutcome = string | null | Promise<string | null>;

/**
 * Calls `write` at once if the outcome is known. Otherwise blocks the connection until it is, and skips `write` if the
 * client has disconnected.
 */
export function awaitLogin(
  context: LaterContext,
  outcome: LoginOutcome,
  write: (errorText: string | null) => void,
): void {
  if (!(outcome instanceof Promise)) return write(outcome);
  const answer = answerLater(context);
  void outcome.then((errorText) => answer(() => write(errorText)));
}
