/** `ferrite certs node`: a certificate for a node. */
import { resolve } from "node:path";
import { Command } from "commander";
import type { World } from "../world.ts";
import { shown, withIssuing, type IssueFlags } from "./certs-options.ts";
import { collect } from "../connection/connection-options.ts";
import { refuseReservedName } from "./directory-layout.ts";
import { NODE_DAYS_DEFAULT, issueNodeCertificate } from "./issue.ts";
import { issuePair } from "./issue-pair.ts";

interface NodeFlags extends IssueFlags {
  readonly host: readonly string[];
  readonly uri: readonly string[];
  readonly loopback: boolean;
}

const NODE_NOTES = `
The certificate is valid as a server (for clients, HTTP and other nodes) and as a client of other nodes. It covers the
node name, which identifies the node to its peers, as well as every --host and localhost.

Examples:
  $ ferrite certs node node-1 --host 10.0.0.1 --host cache.example.org
  $ ferrite certs node node-1 --uri spiffe://example.org/ferrite/node-1 --days 90
  $ ferrite certs node node-1 --ca-dir /secure/ca --ca-passphrase-file ca.pass --out ./certs`;

export function nodeCommand(world: World): Command {
  const command = withIssuing(new Command("node"), NODE_DAYS_DEFAULT)
    .description("create a node certificate")
    .argument("<name>", "the node's name in the cluster (node-name)")
    .option("--host <host>", "a DNS name or IP address of the node (repeatable)", collect, [])
    .option("--uri <uri>", "a URI of the node, such as a SPIFFE ID (repeatable)", collect, [])
    .option("--no-loopback", "omit localhost, 127.0.0.1 and ::1")
    .addHelpText("after", NODE_NOTES);
  return command.action(async (name: string, flags: NodeFlags) => {
    refuseReservedName(name);
    const { certFile, keyFile, caFile } = await issuePair(
      world,
      flags,
      { use: "node", name },
      (authority) =>
        issueNodeCertificate(authority, { ...flags, name, hosts: flags.host, uris: flags.uri }),
    );
    world.print(`Node ${name}: ${shown(world, certFile)}, key ${shown(world, keyFile)}`);
    world.print("Settings for both client and peer connections:");
    world.print(`  tls-cert-file ${certFile}`);
    world.print(`  tls-key-file ${keyFile}`);
    if (flags.keyPassphraseFile !== undefined) {
      const file = resolve(world.workingDirectory, flags.keyPassphraseFile);
      world.print(`  tls-key-passphrase-file ${file}`);
    }
    world.print(`  tls-ca-cert-file ${caFile}`);
    world.print(
      "To use a separate certificate for peers, set peer-tls-cert-file, peer-tls-key-file and " +
        "peer-tls-ca-cert-file.",
    );
  });
}
