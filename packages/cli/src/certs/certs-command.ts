/** `ferrite certs`: manages certificates without an external tool. */
import { Command } from "commander";
import type { World } from "../world.ts";
import { checkCommand } from "./check-command.ts";
import { clientCommand, nodeCommand } from "./issue-commands.ts";
import { crlCommand, revokeCommand } from "./revoke-command.ts";
import { genCommand } from "./gen-command.ts";
import { initCommand } from "./init-command.ts";
import { renewCommand } from "./renew-command.ts";
import { showCommand } from "./show-command.ts";

const EXAMPLES = `
Examples:
  $ ferrite certs gen node1 node2 node3     create a CA and three node certificates
  $ ferrite certs init                      or step by step: the CA,
  $ ferrite certs node node-1               a node,
  $ ferrite certs client app                a client
  $ ferrite certs renew node-1              renew; the running node reloads it
  $ ferrite certs revoke client-app         revoke after a key compromise
  $ ferrite certs show certs                list certificates and their expiry dates
  $ ferrite certs check --cert certs/node-1.crt --key certs/node-1.key --ca certs/ca.crt`;

/** `finish` receives the exit status. */
export function certsCommand(world: World, finish: (code: number) => void): Command {
  return new Command("certs")
    .description("create, renew, revoke, inspect and check node and client certificates")
    .addHelpText("after", EXAMPLES)
    .addCommand(initCommand(world))
    .addCommand(nodeCommand(world))
    .addCommand(clientCommand(world))
    .addCommand(genCommand(world))
    .addCommand(renewCommand(world))
    .addCommand(revokeCommand(world))
    .addCommand(crlCommand(world))
    .addCommand(showCommand(world, finish))
    .addCommand(checkCommand(world, finish));
}
