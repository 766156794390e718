/** `ferrite user delete` */
import { Command } from "commander";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { AS_BYTES, noSuchUser, readUserNames, type UserName } from "./read-users.ts";

interface DeleteFlags extends ConnectionFlags {
  readonly ignoreNotFound: boolean;
}

const EXAMPLES = `
The users' connections are closed on all nodes. If one of the users does not exist, the others are still deleted and
the exit status is 1.`;

export function userDelete(world: World, finish: (code: number) => void): Command {
  return withConnection(
    new Command("delete")
      .alias("rm")
      .argument("<names...>", "the user names")
      .option("--ignore-not-found", "do not fail if a user does not exist", false),
  )
    .description("delete users")
    .addHelpText("after", EXAMPLES)
    .action(async (names: readonly string[], flags: DeleteFlags) => {
      const { deleted, missing } = await withSession(
        world,
        flags,
        (session) => deleteUsers(session, names),
        AS_BYTES,
      );
      if (flags.json) world.print(JSON.stringify({ deleted, notFound: missing }));
      else for (const name of deleted) world.print(`user "${name}" deleted`);
      if (flags.ignoreNotFound || missing.length === 0) return;
      for (const name of missing) world.complain(`ferrite: ${noSuchUser(name).message}`);
      finish(1);
    });
}

async function deleteUsers(
  session: NodeSession,
  names: readonly string[],
): Promise<{ readonly deleted: readonly string[]; readonly missing: readonly string[] }> {
  const wanted = new Set(names);
  const found = (await readUserNames(session)).filter(({ text }) => wanted.has(text));
  refuseAlike(found);
  if (found.length > 0) await session.askOne("ACL", "DELUSER", ...found.map(({ bytes }) => bytes));
  const existing = new Set(found.map(({ text }) => text));
  const [deleted, missing] = [true, false].map((isThere) =>
    [...wanted].filter((name) => existing.has(name) === isThere),
  );
  return { deleted, missing };
}

/** A byte that is not UTF-8 is displayed as `\xHH`, which another name may contain literally. @throws CliError */
function refuseAlike(found: readonly UserName[]): void {
  for (const [text, users] of Map.groupBy(found, (user) => user.text)) {
    if (users.length === 1) continue;
    throw new CliError(
      "badArgument",
      `${users.length} users are displayed as "${text}", so none was deleted; in redis-cli, use ` +
        "ACL USERS to distinguish them and ACL DELUSER to delete one",
    );
  }
}
