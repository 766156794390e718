/** `ferrite certs init` creates a cluster's CA, and `gen` also creates the certificates of all nodes. */
import { join, resolve } from "node:path";
import { Command } from "commander";
import type { World } from "../world.ts";
import { AUTHORITY_DAYS_DEFAULT, createAuthority, fingerprintOf } from "./authority.ts";
import {
  CERTIFICATE_MODE,
  exists,
  makeDirectory,
  refuseExisting,
  refuseExistingFile,
  replaceFile,
  setAside,
  writePair,
  forgetPreviousAuthority,
} from "./certificate-files.ts";
import {
  CERTIFICATE_DIRECTORY_DEFAULT,
  newKeyPassphrase,
  parseDays,
  shown,
  withAlgorithm,
  withDirectory,
  type IssueFlags,
} from "./certs-options.ts";
import { collect } from "../connection/connection-options.ts";
import { newLayout, refuseReservedName, layoutOf } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import { NODE_DAYS_DEFAULT, issueClientCertificate, issueNodeCertificate } from "./issue.ts";
import { encryptKey } from "./keys.ts";
import { storeIssued, type IssuedPair } from "./certificate-index.ts";

type InitFlags = Omit<IssueFlags, "caDir" | "keyPassphraseFile"> & { readonly name?: string };

const INIT_NOTES = `
Anyone with the CA key can issue a certificate for any node or user. Keep the key off the nodes: store it on another
machine, encrypt it, or both.

Examples:
  $ ferrite certs init
  $ ferrite certs init --out /secure/ca --ca-passphrase-file ca.pass
  $ ferrite certs init --algorithm rsa-3072 --days 1825 --name "Cache CA 2027"`;

export function initCommand(world: World): Command {
  const command = withAlgorithm(withDirectory(new Command("init")))
    .description("create a certificate authority (CA) for a cluster")
    .option(
      "--days <days>",
      "validity of the CA certificate, in days",
      parseDays,
      AUTHORITY_DAYS_DEFAULT,
    )
    .option("--name <name>", "the CA's name, which should be unique")
    .option(
      "--ca-passphrase-file <file>",
      "encrypt the CA key with the passphrase in this file; - is standard input",
    )
    .option("--force", "overwrite an existing CA, which invalidates its certificates", false)
    .addHelpText("after", INIT_NOTES);
  return command.action(async (flags: InitFlags) => {
    const layout = layoutOf(resolve(world.workingDirectory, flags.out));
    if (!flags.force) await refuseExisting(layout.authority);
    const passphrase = await newKeyPassphrase(world, flags.caPassphraseFile);
    const pair = await createAuthority(flags);
    await makeDirectory(layout.directory);
    await forgetPreviousAuthority(layout);
    const privateKeyPem = encryptKey(pair.privateKeyPem, passphrase);
    await writePair(layout.authority, { ...pair, privateKeyPem }, { force: flags.force });
    const { certFile, keyFile } = layout.authority;
    const secrecy =
      passphrase === null ? "keep it secret" : "encrypted; store its passphrase separately";
    world.print(`CA:        ${shown(world, certFile)} (distribute it to every node and client)`);
    world.print(`CA key:    ${shown(world, keyFile)} (${secrecy}, and keep it off the nodes)`);
    world.print(`Next:      ferrite certs node NAME --host ADDRESS --out ${flags.out}`);
  });
}

interface GenFlags extends Omit<InitFlags, "name"> {
  readonly caDays: number;
  readonly client: readonly string[];
  readonly discardCaKey: boolean;
  readonly ifMissing: boolean;
}

/** Far above any real cluster size. */
export const NODES_MAX = 100;

const GEN_NOTES = `
Creates ca.pem, and <node>/cert.pem and <node>/key.pem for each node. Specify a node by name, optionally with the hosts
it is reached at: node1=10.0.0.1,cache-1.example.org. With --discard-ca-key, the CA key is never written to disk.
Certificates then cannot be renewed or revoked; you can only replace the CA and all certificates together.

Examples:
  $ ferrite certs gen node1 node2 node3 --out ./certs
  $ ferrite certs gen node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3 --client app
  $ ferrite certs gen node1 node2 node3 --ca-passphrase-file ca.pass`;

export function genCommand(world: World): Command {
  return withAlgorithm(new Command("gen"))
    .description("create a CA and the certificates of all nodes in one step")
    .argument("<nodes...>", "node names; use name=host,host to add host names or addresses")
    .option("--out <directory>", "the output directory", CERTIFICATE_DIRECTORY_DEFAULT)
    .option(
      "--client <name>",
      "also create a certificate for this client (repeatable)",
      collect,
      [],
    )
    .option("--days <days>", "validity of the certificates, in days", parseDays, NODE_DAYS_DEFAULT)
    .option(
      "--ca-days <days>",
      "validity of the CA certificate, in days",
      parseDays,
      AUTHORITY_DAYS_DEFAULT,
    )
    .option("--discard-ca-key", "discard the CA key after signing", false)
    .option(
      "--ca-passphrase-file <file>",
      "encrypt the CA key with the passphrase in this file; - is standard input",
    )
    .option("--force", "overwrite existing files", false)
    .option("--if-missing", "do nothing if all files already exist, for scripts", false)
    .addHelpText("after", GEN_NOTES)
    .action(async (nodes: readonly string[], flags: GenFlags) => generate(world, nodes, flags));
}

async function generate(world: World, words: readonly string[], flags: GenFlags): Promise<void> {
  if (flags.discardCaKey && flags.caPassphraseFile !== undefined) {
    throw new CertificateError(
      "badArgument",
      "--discard-ca-key leaves no key that --ca-passphrase-file could encrypt.",
    );
  }
  const layout = newLayout(resolve(world.workingDirectory, flags.out), "folders");
  const nodes = parseNodes(words);
  const { days, algorithm, force } = flags;
  const { certFile, keyFile } = layout.authority;
  const pairs = [
    ...nodes.map(({ name }) => layout.node(name)),
    ...flags.client.map((name) => layout.client(name)),
  ];
  // The CA key is not required, because it may have been moved or discarded.
  const required = [certFile, ...pairs.flatMap((pair) => [pair.certFile, pair.keyFile])];
  if (flags.ifMissing && (await Promise.all(required.map(exists))).every(Boolean)) {
    world.print(`All certificates already exist: ${shown(world, layout.directory)}`);
    return;
  }
  if (!force) {
    for (const paths of [layout.authority, ...pairs]) await refuseExisting(paths);
    // These would belong to another CA and be mistaken for the new one's.
    for (const file of [layout.indexFile, layout.crlFile]) await refuseExistingFile(file);
    await refuseExisting(newLayout(layout.directory, "flat").authority);
  }
  const passphrase = await newKeyPassphrase(world, flags.caPassphraseFile);
  const authority = await createAuthority({ days: flags.caDays, algorithm });

  // Sign everything before writing anything, so that an invalid name or validity leaves no files behind.
  const issued: IssuedPair[] = [];
  for (const { name, hosts } of nodes) {
    const pair = await issueNodeCertificate(authority, { name, hosts, days, algorithm });
    issued.push({ use: "node", name, pair });
  }
  for (const name of flags.client) {
    const pair = await issueClientCertificate(authority, { name, days, algorithm });
    issued.push({ use: "client", name, pair });
  }

  await forgetPreviousAuthority(layout);
  if (flags.discardCaKey) {
    // The key of a previous CA would not match the new certificate.
    await setAside(keyFile);
    await makeDirectory(layout.directory);
    await replaceFile(certFile, authority.certificatePem, CERTIFICATE_MODE);
  } else {
    const privateKeyPem = encryptKey(authority.privateKeyPem, passphrase);
    await writePair(layout.authority, { ...authority, privateKeyPem }, { force });
  }
  const indexed = { layout, fingerprint: fingerprintOf(authority.certificatePem) };
  for (const each of issued) await storeIssued(indexed, each, force);

  world.print(`CA:        ${shown(world, certFile)} (distribute it to every node and client)`);
  if (flags.discardCaKey)
    world.print("CA key:    discarded; no further certificates can be signed");
  else world.print(`CA key:    ${shown(world, keyFile)} (keep it secret, and off the nodes)`);
  for (const { use, name } of issued) {
    const folder = shown(world, join(layout[use](name).certFile, ".."));
    world.print(
      `${use === "node" ? "Node" : "Client"} ${name}: ${folder}/cert.pem, ${folder}/key.pem`,
    );
  }
  world.print("Give each node the CA certificate and only its own folder.");
}

function parseNodes(words: readonly string[]) {
  const nodes = words.map((word) => {
    const [name, hosts = ""] = word.split(/=(.*)/s);
    refuseReservedName(name);
    return { name, hosts: hosts.split(",").filter((host) => host !== "") };
  });
  if (nodes.length > NODES_MAX) {
    throw new CertificateError(
      "badArgument",
      `${nodes.length} nodes exceed the maximum of ${NODES_MAX}.`,
    );
  }
  const names = nodes.map((node) => node.name.toLowerCase());
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) {
    throw new CertificateError("badArgument", `The node "${twice}" is named twice.`);
  }
  return nodes;
}
