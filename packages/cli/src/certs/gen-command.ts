/** `ferrite certs gen`: creates a CA and the certificates of all nodes in one step. */
import { join, resolve } from "node:path";
import { Command } from "commander";
import type { World } from "../world.ts";
import {
  AUTHORITY_DAYS_DEFAULT,
  createAuthority,
  openAuthority,
  type CertificatePair,
} from "./authority.ts";
import {
  CERTIFICATE_MODE,
  exists,
  makeDirectory,
  refuseExisting,
  refuseExistingFile,
  replaceFile,
  setAside,
  writePair,
} from "./certificate-files.ts";
import {
  CERTIFICATE_DIRECTORY_DEFAULT,
  collect,
  newKeyPassphrase,
  parseDays,
  shown,
  withAlgorithm,
} from "./certs-options.ts";
import { newLayout, refuseReservedName, type DirectoryLayout } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import { NODE_DAYS_DEFAULT, issueClientCertificate, issueNodeCertificate } from "./issue.ts";
import { recordIssued } from "./issued.ts";
import type { KeyAlgorithm } from "./key-algorithm.ts";
import { fingerprintOf } from "./open-authority.ts";
import { encryptKey } from "./private-key.ts";

interface Flags {
  readonly out: string;
  readonly days: number;
  readonly caDays: number;
  readonly algorithm: KeyAlgorithm;
  readonly client: readonly string[];
  readonly discardCaKey: boolean;
  readonly caPassphraseFile?: string;
  readonly force: boolean;
  readonly ifMissing: boolean;
}

/** Far above any real cluster size. */
export const NODES_MAX = 100;

const NOTES = `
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
    .addHelpText("after", NOTES)
    .action(async (nodes: readonly string[], flags: Flags) => generate(world, nodes, flags));
}

async function generate(world: World, words: readonly string[], flags: Flags): Promise<void> {
  if (flags.discardCaKey && flags.caPassphraseFile !== undefined) {
    throw new CertificateError(
      "badArgument",
      "--discard-ca-key leaves no key that --ca-passphrase-file could encrypt.",
    );
  }
  const layout = newLayout(resolve(world.workingDirectory, flags.out), "folders");
  const nodes = parseNodes(words);
  if (flags.ifMissing && (await areAllThere(layout, nodes, flags))) {
    world.print(`All certificates already exist: ${shown(world, layout.directory)}`);
    return;
  }
  if (!flags.force) await refuseAnyExisting(layout, nodes, flags);
  const passphrase = await newKeyPassphrase(world, flags.caPassphraseFile);
  const authority = await createAuthority({ days: flags.caDays, algorithm: flags.algorithm });
  // Sign everything before writing anything, so that an invalid name or validity leaves no files behind.
  const issued = await issueAll(authority, nodes, flags);
  await writeAuthority(layout, authority, { flags, passphrase });
  const indexed = { layout, fingerprint: fingerprintOf(authority.certificatePem) };
  for (const { pair, use, name } of issued) {
    await recordIssued(indexed, { certificatePem: pair.certificatePem, use, name });
    const paths = use === "node" ? layout.node(name) : layout.client(name);
    await writePair(paths, pair, { force: flags.force });
  }
  printSummary(world, layout, { issued, flags });
}

interface NodeRequest {
  readonly name: string;
  readonly hosts: readonly string[];
}

function parseNodes(words: readonly string[]): readonly NodeRequest[] {
  const nodes = words.map((word) => {
    const at = word.indexOf("=");
    const name = at < 0 ? word : word.slice(0, at);
    const hosts =
      at < 0
        ? []
        : word
            .slice(at + 1)
            .split(",")
            .filter((host) => host !== "");
    refuseReservedName(name);
    return { name, hosts };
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

/** The CA key is not required, because it may have been moved or discarded. */
async function areAllThere(
  layout: DirectoryLayout,
  nodes: readonly NodeRequest[],
  flags: Flags,
): Promise<boolean> {
  const pairs = [
    ...nodes.map(({ name }) => layout.node(name)),
    ...flags.client.map((name) => layout.client(name)),
  ];
  const files = pairs.flatMap(({ certFile, keyFile }) => [certFile, keyFile]);
  const found = await Promise.all([layout.authority.certFile, ...files].map(exists));
  return found.every(Boolean);
}

/** Checks all files before anything is generated. */
async function refuseAnyExisting(
  layout: DirectoryLayout,
  nodes: readonly NodeRequest[],
  flags: Flags,
): Promise<void> {
  await refuseExisting(layout.authority);
  for (const { name } of nodes) await refuseExisting(layout.node(name));
  for (const name of flags.client) await refuseExisting(layout.client(name));
  // These would belong to another CA and be mistaken for the new one's.
  for (const file of [layout.indexFile, layout.crlFile]) await refuseExistingFile(file);
  await refuseExisting(newLayout(layout.directory, "flat").authority);
}

interface IssuedPair {
  readonly use: "node" | "client";
  readonly name: string;
  readonly pair: CertificatePair;
}

async function issueAll(
  authority: CertificatePair,
  nodes: readonly NodeRequest[],
  flags: Flags,
): Promise<readonly IssuedPair[]> {
  const { days, algorithm } = flags;
  await openAuthority(authority);
  const issued: IssuedPair[] = [];
  for (const { name, hosts } of nodes) {
    const pair = await issueNodeCertificate(authority, { name, hosts, days, algorithm });
    issued.push({ use: "node", name, pair });
  }
  for (const name of flags.client) {
    const pair = await issueClientCertificate(authority, { name, days, algorithm });
    issued.push({ use: "client", name, pair });
  }
  return issued;
}

async function writeAuthority(
  layout: DirectoryLayout,
  authority: CertificatePair,
  how: { readonly flags: Flags; readonly passphrase: string | null },
): Promise<void> {
  const { flags, passphrase } = how;
  await setAside(layout.indexFile);
  await setAside(layout.crlFile);
  if (flags.discardCaKey) {
    // The key of a previous CA would not match the new certificate.
    await setAside(layout.authority.keyFile);
    await makeDirectory(layout.directory);
    await replaceFile(layout.authority.certFile, authority.certificatePem, CERTIFICATE_MODE);
    return;
  }
  const privateKeyPem = encryptKey(authority.privateKeyPem, passphrase);
  await writePair(layout.authority, { ...authority, privateKeyPem }, { force: flags.force });
}

function printSummary(
  world: World,
  layout: DirectoryLayout,
  made: { readonly issued: readonly IssuedPair[]; readonly flags: Flags },
): void {
  const { certFile, keyFile } = layout.authority;
  world.print(`CA:        ${shown(world, certFile)} (distribute it to every node and client)`);
  if (made.flags.discardCaKey) {
    world.print("CA key:    discarded; no further certificates can be signed");
  } else {
    world.print(`CA key:    ${shown(world, keyFile)} (keep it secret, and off the nodes)`);
  }
  for (const { use, name } of made.issued) {
    const paths = use === "node" ? layout.node(name) : layout.client(name);
    const folder = shown(world, join(paths.certFile, ".."));
    world.print(
      `${use === "node" ? "Node" : "Client"} ${name}: ${folder}/cert.pem, ${folder}/key.pem`,
    );
  }
  world.print("Give each node the CA certificate and only its own folder.");
}
