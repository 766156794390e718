/** `ferrite user`: manages the cluster's ACL users. */
import { Command } from "commander";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import { userDelete } from "./user-delete.ts";
import { userExplain } from "./user-explain.ts";
import { userPasswd } from "./user-passwd.ts";
import { userRecover } from "./user-recover.ts";
import { userSet } from "./user-set.ts";
import { AS_BYTES, readUsers, existingUser } from "./read-users.ts";
import { userTable, userLines } from "./render-users.ts";

const EXAMPLES = `
Examples:
  $ ferrite user list
  $ ferrite user set reader on '~app:*' +@read
  $ ferrite user passwd reader --generate
  $ ferrite user explain reader set app:1 x
  $ ferrite user delete reader
  $ ferrite user recover admin --config /etc/ferrite/ferrite.conf

Once a change is reported as done, it is in effect on every reachable node.`;

/** `finish` receives the exit status. */
export function userCommand(world: World, finish: (code: number) => void): Command {
  return new Command("user")
    .description("show and change users and their permissions")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES)
    .addCommand(userList(world))
    .addCommand(userShow(world))
    .addCommand(userSet(world))
    .addCommand(userPasswd(world))
    .addCommand(userExplain(world, finish))
    .addCommand(userDelete(world, finish))
    .addCommand(userRecover(world));
}

function userList(world: World): Command {
  return withConnection(new Command("list").alias("ls"))
    .description("list all users")
    .action(async (flags: ConnectionFlags) => {
      const users = await withSession(world, flags, readUsers, AS_BYTES);
      if (flags.json) world.print(JSON.stringify(users, null, 2));
      else for (const line of userTable(users, world.style)) world.print(line);
    });
}

function userShow(world: World): Command {
  return withConnection(new Command("show").argument("<name>", "the user name"))
    .description("show a user's permissions")
    .action(async (name: string, flags: ConnectionFlags) => {
      const user = await withSession(world, flags, (session) => existingUser(session, name));
      if (flags.json) world.print(JSON.stringify(user, null, 2));
      else for (const line of userLines(user, world.style)) world.print(line);
    });
}
