/** `ferrite certs client`: a certificate for a client program. */
import { Command } from "commander";
import type { World } from "../world.ts";
import { shown, withIssuing, type IssueFlags } from "./certs-options.ts";
import { collect } from "../connection/connection-options.ts";
import { withoutClientPrefix } from "./directory-layout.ts";
import { CLIENT_DAYS_DEFAULT, issueClientCertificate } from "./issue.ts";
import { issuePair } from "./issue-pair.ts";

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
      { use: "client", name },
      (authority) => issueClientCertificate(authority, request),
    );
    const [cert, key, ca] = [certFile, keyFile, caFile].map((path) => shown(world, path));
    world.print(`Client ${name}: ${cert}, key ${key}`);
    world.print(`Use it:   redis-cli --tls -p 6380 --cacert ${ca} --cert ${cert} --key ${key}`);
  });
}
