/** `ferrite certs check`: reports whether nodes and clients would accept a certificate and its key. */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { parseHostPort, type HostPort } from "@ferrite/node/config";
import { Command, InvalidArgumentError, Option } from "commander";
import type { Style, World, Finish } from "../world.ts";
import { printable } from "../terminal/table.ts";
import { readPem } from "./certificate-files.ts";
import { shown, outputOption } from "./certs-options.ts";
import { collect } from "../connection/connection-options.ts";
import { tryHandshake, failedHandshake, type HandshakeReport } from "./check-handshake.ts";
import { describeFile, leftText, type CertificateDescription } from "./show-command.ts";
import { CertificateError } from "./errors.ts";
import { inspectCredentials, type CredentialInspection } from "@ferrite/node/certificates";
import { readNodeContext } from "../connection/tls-context.ts";

export const ROLES = ["client", "peer", "server"] as const;

/** A server certificate is presented to clients, a peer certificate to other nodes, and a client certificate to a node. */
export type Role = (typeof ROLES)[number];

export type CheckedFiles = ReturnType<typeof filesOf>;

type CheckOptions = ReturnType<typeof namesOf> & { readonly nowMs: number };

type RoleReport = Awaited<ReturnType<typeof checkRole>>;

/** Messages name these options instead of the node's settings. */
const OPTION_NAMES = {
  cert: "--cert",
  key: "--key",
  passphrase: "--key-passphrase-file",
  authorities: "--ca",
  authorityDirectory: "--ca",
  revocations: "--crl",
};

/** For each role: the node's name for it, the key usage that is verified, the party that verifies it, and its title. */
const MEANINGS = {
  server: { use: "clients", usage: "server", other: "A client", title: "as a server, for clients" },
  peer: { use: "peers", usage: "both", other: "Another node", title: "as a peer, for other nodes" },
  client: { use: "syslog", usage: "client", other: "A node", title: "as a client, for nodes" },
} as const;

/** Validates the files as a node does before it uses them, including a test handshake. */
async function checkRole(role: Role, files: CheckedFiles, options: CheckOptions) {
  const { use, usage, other } = MEANINGS[role];
  const checks = { ...options, staleLists: "refuse", settings: OPTION_NAMES } as const;
  const inspection = await inspectCredentials({ ...files, caDirectory: null }, use, checks);
  const problems = inspection.problems.map(({ text }) => text);
  const verdict = inspection.verdicts?.[usage] ?? null;
  if (verdict !== null && !isReported(inspection, verdict.reason)) {
    problems.push(`${other} that trusts --ca rejects it: ${verdict.text}.`);
  }
  // Drop warnings about the CA if the verdict has already reported that problem.
  const warnings = inspection.warnings.filter((text) => verdict === null || !text.includes("--ca"));
  return {
    role,
    /** Reasons why the certificate would be rejected or unusable. Empty if it is valid. */
    problems,
    warnings,
  };
}

/** Whether the inspection already lists this problem. */
function isReported(inspection: CredentialInspection, reason: string): boolean {
  const codes = inspection.problems.map(({ code }) => code as string);
  return codes.includes(reason) || (reason === "malformed" && codes.length > 0);
}

/** The roles that the certificate's extended key usage allows. */
export function rolesOf(certificate: Pick<CertificateDescription, "uses"> | null): Role[] {
  const uses = certificate?.uses ?? [];
  const [isServer, isClient] = [uses.includes("server"), uses.includes("client")];
  if (isServer && isClient) return ["server", "peer"];
  return isClient ? ["client"] : ["server"];
}

interface Flags {
  readonly cert: string;
  readonly key: string;
  readonly keyPassphraseFile?: string;
  readonly ca?: string;
  readonly crl?: string;
  readonly as?: Role;
  readonly nodeName?: string;
  readonly allowedSan: readonly string[];
  readonly connect?: HostPort;
  readonly sni?: string;
  readonly output: "text" | "json";
}

const NOTES = `
This runs the checks that a node runs before it uses its files: format, matching key, chain, validity period, key usage
and a test handshake. --as selects the role: server (presented to clients), peer (presented to other nodes) or client
(presented to a node). By default, the roles are taken from the certificate.
--ca also verifies the certificate against that CA, and --crl checks whether it is revoked. An expired revocation list
counts as a failure.

The exit status is 1 if there is any problem. All problems are reported.

Examples:
  $ ferrite certs check --cert certs/node-1.crt --key certs/node-1.key --ca certs/ca.crt --node-name node-1
  $ ferrite certs check --cert certs/client-app.crt --key certs/client-app.key --ca certs/ca.crt --crl certs/ca.crl
  $ ferrite certs check --cert certs/client-app.crt --key certs/client-app.key --ca certs/ca.crt --connect 10.0.0.1:6380`;

export function checkCommand(world: World, finish: Finish): Command {
  return new Command("check")
    .description("check whether a certificate and its key would be accepted")
    .requiredOption("--cert <file>", "the certificate file")
    .requiredOption("--key <file>", "the private key file")
    .option("--key-passphrase-file <file>", "file with the passphrase of the key")
    .option("--ca <file>", "the CA certificates that the other side trusts")
    .option("--crl <file>", "the revocation lists of those CAs")
    .addOption(new Option("--as <role>", "the role to check the certificate for").choices(ROLES))
    .option("--node-name <name>", "for a peer: the node name that the certificate must cover")
    .option(
      "--allowed-san <pattern>",
      "for a peer: a peer-allowed-san pattern (repeatable)",
      collect,
      [],
    )
    .option(
      "--connect <host:port>",
      "perform a TLS handshake with this server and report the result",
      address,
    )
    .option(
      "--sni <name>",
      "the name that the server's certificate must cover, instead of the host",
    )
    .addOption(outputOption())
    .addHelpText("after", NOTES)
    .action(async (flags: Flags) => {
      const files = filesOf(world, flags);
      const certificate = await tryDescribe(files.certFile);
      const options = { ...namesOf(flags), nowMs: Date.now() };
      const roles = flags.as === undefined ? rolesOf(certificate) : [flags.as];
      const reports: RoleReport[] = [];
      for (const role of roles) reports.push(await checkRole(role, files, options));
      const warnings = await keyWarnings(world, files.keyFile);
      const handshake =
        flags.connect === undefined ? null : await handshakeOf(world, flags, flags.connect);
      const found = { certificate, roles: reports, warnings, handshake };
      if (flags.output === "json") world.print(JSON.stringify(found, null, 2));
      else for (const line of lines(world, flags, found)) world.print(line);
      const isGood = [...reports, ...(handshake === null ? [] : [handshake])].every(
        ({ problems }) => problems.length === 0,
      );
      finish(isGood ? 0 : 1);
    });
}

function filesOf(world: World, flags: Flags) {
  const path = (file: string | undefined): string | null =>
    file === undefined ? null : resolve(world.workingDirectory, file);
  return {
    /** Absolute paths. */
    certFile: resolve(world.workingDirectory, flags.cert),
    keyFile: resolve(world.workingDirectory, flags.key),
    keyPassphraseFile: path(flags.keyPassphraseFile),
    caFile: path(flags.ca),
    crlFile: path(flags.crl),
  };
}

/** The options correspond to the settings `node-name` and `peer-allowed-san`. @throws CertificateError badArgument */
function namesOf(flags: Flags): { nodeName?: string; allowedSans: readonly string[] } {
  const { nodeName, allowedSan } = flags;
  if (allowedSan.length > 0 && nodeName === undefined) {
    throw new CertificateError(
      "badArgument",
      "--allowed-san needs --node-name, because patterns can refer to the node name.",
    );
  }
  return { allowedSans: allowedSan, ...(nodeName === undefined ? {} : { nodeName }) };
}

/** Returns null for an unreadable file, which the role check reports. */
async function tryDescribe(certFile: string): Promise<CertificateDescription | null> {
  try {
    const found = describeFile(await readPem(certFile), certFile, Date.now());
    return found.find((each) => each.kind === "certificate") ?? null;
  } catch (error) {
    if (error instanceof CertificateError) return null;
    throw error;
  }
}

async function keyWarnings(world: World, keyFile: string): Promise<string[]> {
  const info = await stat(keyFile).catch(() => null);
  if (info === null || (info.mode & 0o077) === 0) return [];
  const file = shown(world, keyFile);
  return [`Other users of this machine can access ${file}: chmod 600 ${file}`];
}

async function handshakeOf(world: World, flags: Flags, server: HostPort): Promise<HandshakeReport> {
  const how = { ...server, serverName: flags.sni ?? null, ping: flags.as !== "peer" };
  return await readNodeContext(world, filesOf(world, flags), "--ca")
    .then((context) => tryHandshake({ ...how, context }))
    .catch((error: Error) => failedHandshake(`The handshake failed: ${error.message}.`));
}

interface Found {
  readonly certificate: CertificateDescription | null;
  readonly roles: readonly RoleReport[];
  readonly warnings: readonly string[];
  readonly handshake: HandshakeReport | null;
}

function lines(world: World, flags: Flags, found: Found): string[] {
  const { style } = world;
  const { certificate } = found;
  const what =
    certificate === null
      ? []
      : [
          `${printable(certificate.subject)}, signed by ${printable(certificate.issuer)}`,
          `names ${printable(certificate.names.join(", ")) || "none"}; ${leftText(certificate.daysLeft, style)}${certificate.daysLeft < 0 ? "" : " left"}`,
        ];
  return [
    style.bold(`${flags.cert} with ${flags.key}`),
    ...what.map((line) => `  ${line}`),
    ...found.roles.flatMap((report) => roleLines(report, style)),
    ...found.warnings.map((text) => `  warning: ${printable(text)}`),
    ...(found.handshake === null ? [] : handshakeLines(found.handshake, flags, style)),
  ];
}

function roleLines({ role, problems, warnings }: RoleReport, style: Style): string[] {
  const verdict = problems.length === 0 ? style.good("good") : style.bad("refused");
  return [
    `  ${MEANINGS[role].title}: ${verdict}`,
    ...problems.map((text) => `    ${printable(text)}`),
    ...warnings.map((text) => `    warning: ${printable(text)}`),
  ];
}

function handshakeLines(report: HandshakeReport, flags: Flags, style: Style): string[] {
  const { host = "", port = 0 } = flags.connect ?? {};
  const verdict = report.problems.length === 0 ? style.good("good") : style.bad("failed");
  const how =
    report.protocol === null ? [] : [`${report.protocol}, ${report.cipher ?? "no cipher"}`];
  return [
    `  with ${host}:${port}: ${verdict}`,
    ...[...how, ...shownLines(report)].map((line) => `    ${line}`),
    ...report.problems.map((text) => `    ${printable(text)}`),
  ];
}

function shownLines({ shown: pem }: HandshakeReport): string[] {
  if (pem === null) return [];
  const { subject, issuer, names, validUntil } = describeFile(
    pem,
    "",
    Date.now(),
  )[0] as CertificateDescription;
  return [
    printable(
      `the server presents ${subject}, signed by ${issuer}, until ${validUntil.slice(0, 10)}`,
    ),
    printable(`names ${names.join(", ") || "none"}`),
  ];
}

function address(text: string): HostPort {
  const parsed = parseHostPort(text);
  if (parsed === null || parsed.port === 0) throw new InvalidArgumentError("It must be host:port.");
  return parsed;
}
