/** `ferrite certs`: manages certificates without an external tool. */
import { Command } from "commander";
import type { World, Finish } from "../world.ts";
import { checkCommand } from "./check-command.ts";
import { crlCommand, revokeCommand } from "./revoke-command.ts";
import { genCommand, initCommand } from "./authority-commands.ts";
import { renewCommand } from "./renew-command.ts";
import { showCommand } from "./show-command.ts";
import { resolve } from "node:path";
import {
  layoutOf,
  refuseReservedName,
  withoutClientPrefix,
  type CertificatePair,
} from "./directory-layout.ts";
import { refuseExisting, writePair } from "./certificate-files.ts";
import {
  newKeyPassphrase,
  signingAuthority,
  shown,
  withIssuing,
  type IssueFlags,
} from "./certs-options.ts";
import { recordIssued, type CertificateUse } from "./certificate-index.ts";
import { encryptKey } from "./keys.ts";
import type { PeerCertificateFiles } from "./development.ts";
import { collect } from "../connection/connection-options.ts";
import {
  NODE_DAYS_DEFAULT,
  issueNodeCertificate,
  CLIENT_DAYS_DEFAULT,
  issueClientCertificate,
} from "./issue.ts";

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
    const { certFile, keyFile, caFile } = await issuePair(world, flags, "node", name, (authority) =>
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

interface ClientFlags extends IssueFlags {
  readonly dns: readonly string[];
  readonly uri: readonly string[];
  readonly email: readonly string[];
}

const CLIENT_NOTES = `
The certificate is valid for client authentication only; the peer port rejects it. tls-auth-clients-user selects the
field that names the user: CN is <name>; SAN-DNS, SAN-URI and SAN-EMAIL need exactly one name of that type. Without
--dns, --uri or --email, <name> is also added as a DNS name.

Examples:
  $ ferrite certs client app
  $ ferrite certs client app --uri spiffe://example.org/app
  $ ferrite certs client batch --email batch@example.org --days 30 --algorithm ed25519`;

export function clientCommand(world: World): Command {
  const command = withIssuing(new Command("client"), CLIENT_DAYS_DEFAULT)
    .description("create a client certificate")
    .argument(
      "<name>",
      "the client's name, which is its user name if certificates are mapped by CN",
    )
    .option("--dns <name>", "a DNS name to include (repeatable)", collect, [])
    .option("--uri <uri>", "a URI to include (repeatable)", collect, [])
    .option("--email <address>", "an e-mail address to include (repeatable)", collect, [])
    .addHelpText("after", CLIENT_NOTES);
  return command.action(async (given: string, flags: ClientFlags) => {
    const name = withoutClientPrefix(given);
    const request = { ...flags, name, dnsNames: flags.dns, uris: flags.uri, emails: flags.email };
    const { certFile, keyFile, caFile } = await issuePair(
      world,
      flags,
      "client",
      name,
      (authority) => issueClientCertificate(authority, request),
    );
    const [cert, key, ca] = [certFile, keyFile, caFile].map((path) => shown(world, path));
    world.print(`Client ${name}: ${cert}, key ${key}`);
    world.print(`Use it:   redis-cli --tls -p 6380 --cacert ${ca} --cert ${cert} --key ${key}`);
  });
}

/**
 * `ferrite certs node` and `client`: they issue a certificate and key, and write their files. The index is updated first, so that
 * every certificate on disk can be revoked by name. @throws CertificateError
 */
export async function issuePair(
  world: World,
  flags: IssueFlags,
  use: CertificateUse,
  name: string,
  issue: (authority: CertificatePair) => Promise<CertificatePair>,
): Promise<PeerCertificateFiles> {
  const paths = layoutOf(resolve(world.workingDirectory, flags.out))[use](name);
  if (!flags.force) await refuseExisting(paths);
  const authority = await signingAuthority(world, flags);
  const passphrase = await newKeyPassphrase(world, flags.keyPassphraseFile);
  const { certificatePem, privateKeyPem } = await issue(authority.pair);
  await recordIssued(authority, { certificatePem, use, name });
  const pair = { certificatePem, privateKeyPem: encryptKey(privateKeyPem, passphrase) };
  await writePair(paths, pair, { force: flags.force });
  return { ...paths, caFile: authority.layout.authority.certFile };
}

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

export function certsCommand(world: World, finish: Finish): Command {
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
