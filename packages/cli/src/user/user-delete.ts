/** `ferrite user delete` */
import { Command } from "commander";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { AS_BYTES, noSuchUser, readUserNames } from "./read-users.ts";

interface DeleteFlags extends ConnectionFlags {
  readonly ignoreNotFound: boolean;
}

const EXAMPLES = `
Their connections are closed on all nodes. The exit status is 1 when one of them did not exist; the others are
deleted all the same.`;

export function userDelete(world: World, finish: (code: number) => void): Command {
  return withConnection(
    new Command("delete")
      .alias("rm")
      .argument("<names...>", "of the users")
      .option("--ignore-not-found", "a user that does not exist is no failure", false),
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
  if (found.length > 0) await session.askOne("ACL", "DELUSER", ...found.map(({ bytes }) => bytes));
  const existing = new Set(found.map(({ text }) => text));
  const [deleted, missing] = [true, false].map((isThere) =>
    [...wanted].filter((name) => existing.has(name) === isThere),
  );
  return { deleted, missing };
}
