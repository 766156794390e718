/** `ferrite certs revoke` and `crl`: both sign a new revocation list, and the first adds certificates to it. */
import { resolve } from "node:path";
import { Command, Option } from "commander";
import type { World } from "../world.ts";
import {
  certificateFile,
  looksLikeFile,
  readCertificate,
  shown,
  withSigning,
  withListDays,
  signingAuthority,
  type SigningFlags,
} from "./certs-options.ts";
import { normalSerial, type CertificateIndex, type IndexEntry } from "./certificate-index.ts";
import { withoutClientPrefix } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import type { OpenedAuthority } from "./authority.ts";
import {
  publishRevocations,
  REVOCATION_REASONS,
  type PublishedList,
  type RevocationReason,
} from "./revocation-list.ts";

const CRL_NOTES = `
Each revocation list (CRL) states when the next one is due, so sign a new one before then. When a list is overdue, nodes
keep using it and raise an alarm. With tls-crl-stale refuse, they reject all certificates of that CA instead.

Examples:
  $ ferrite certs crl
  $ ferrite certs crl --days 7 --ca-dir /secure/ca --out /secure/ca`;

export function crlCommand(world: World): Command {
  return withListDays(withSigning(new Command("crl")))
    .description("sign a new revocation list with all revocations so far")
    .addHelpText("after", CRL_NOTES)
    .action(async (flags: SigningFlags & { readonly days: number }) => {
      const authority = await signingAuthority(world, flags);
      const list = { days: flags.days, nowMs: Date.now(), choose: () => [] };
      printList(world, await publishRevocations(authority, list));
    });
}

export function printList(world: World, list: PublishedList): void {
  const { file, number, revoked, nextUpdate } = list;
  const count = revoked === 1 ? "one certificate" : `${revoked} certificates`;
  world.print(
    `List:    ${shown(world, file)} (number ${number}, ${count}, the next one is due ${nextUpdate.toISOString().slice(0, 10)})`,
  );
  world.print("Copy it to the tls-crl-file and peer-tls-crl-file paths on every node.");
}

interface Flags extends SigningFlags {
  readonly reason: RevocationReason;
  readonly days: number;
}

const NOTES = `
A name revokes every unexpired certificate of that node or client, including those replaced by a renewal. To revoke a
single certificate, specify its file (node-1.crt.old) or its serial number.

The revocation takes effect once the nodes have the new list: copy ca.crl to the tls-crl-file and peer-tls-crl-file
paths. Nodes reload it automatically and close connections that use a revoked certificate within a second.

Examples:
  $ ferrite certs revoke client-app --reason keyCompromise
  $ ferrite certs revoke certs/node-1.crt.old --reason superseded
  $ ferrite certs revoke 5f3a0c6b2d9e47f1a8b3c2d1e0f4a596`;

/** Shorter hex strings are treated as names. */
const SERIAL = /^(0x)?[0-9a-f:]{16,64}$/i;

export function revokeCommand(world: World): Command {
  const command = withSigning(new Command("revoke"))
    .description("revoke certificates and sign a new revocation list")
    .argument(
      "<names|files|serials...>",
      "node names, client names, certificate files or serial numbers",
    )
    .addOption(
      new Option("--reason <reason>", "why").choices(REVOCATION_REASONS).default("unspecified"),
    );
  return withListDays(command)
    .addHelpText("after", NOTES)
    .action(async (targets: readonly string[], flags: Flags) => revoke(world, targets, flags));
}

async function revoke(world: World, targets: readonly string[], flags: Flags): Promise<void> {
  const authority = await signingAuthority(world, flags);
  const choosers = await Promise.all(targets.map((target) => chooser(world, target, authority)));
  const nowMs = Date.now();
  const { reason, days } = flags;
  const published = await publishRevocations(authority, {
    days,
    nowMs,
    choose: (index) => {
      const chosen = new Map(
        choosers.flatMap((choose) => choose(index, nowMs)).map((entry) => [entry.serial, entry]),
      );
      const revokedAt = new Date(nowMs).toISOString();
      return [...chosen.values()].map((entry) => ({ ...entry, revokedAt, reason }));
    },
  });
  for (const { serial, subject } of published.added) {
    world.print(
      `Revoked: ${[subject, `serial ${serial}`].filter((word) => word !== "").join(", ")}`,
    );
  }
  printList(world, published);
}

/** Selects entries of the index. It runs under the index lock, so that no certificate is issued in between. */
type Chooser = (index: CertificateIndex, nowMs: number) => readonly IndexEntry[];

async function chooser(world: World, target: string, authority: OpenedAuthority): Promise<Chooser> {
  if (looksLikeFile(world, target)) return fileChooser(world, target, authority);
  if (SERIAL.test(target))
    return (index) => [bySerial(index, normalSerial(target), { subject: "", notAfter: null })];
  return (index, nowMs) => byName(index, target, nowMs);
}

async function fileChooser(
  world: World,
  target: string,
  { layout, signer }: OpenedAuthority,
): Promise<Chooser> {
  const file = certificateFile(world, layout, resolve(world.workingDirectory, target));
  const certificate = await readCertificate(world, file);
  const isOurs = await certificate.verify({
    publicKey: signer.certificate.publicKey,
    signatureOnly: true,
  });
  if (!isOurs) {
    throw new CertificateError(
      "badAuthority",
      `${shown(world, file)} was signed by "${certificate.issuer}": only that CA can revoke it.`,
    );
  }
  const serial = normalSerial(certificate.serialNumber);
  if (serial === normalSerial(signer.certificate.serialNumber)) {
    throw new CertificateError(
      "badArgument",
      `${shown(world, file)} is the CA itself. Remove it from the CA bundles of nodes and ` +
        "clients instead.",
    );
  }
  const { subject, notAfter } = certificate;
  return (index) => [bySerial(index, serial, { subject, notAfter: notAfter.toISOString() })];
}

/** @throws CertificateError badArgument if the certificate is already revoked */
function bySerial(
  index: CertificateIndex,
  serial: string,
  { subject, notAfter }: Pick<IndexEntry, "subject" | "notAfter">,
): IndexEntry {
  const known = index.entries.find((entry) => entry.serial === serial);
  if (known !== undefined && known.revokedAt !== null) {
    throw new CertificateError(
      "badArgument",
      `${serial} was already revoked on ${known.revokedAt}.`,
    );
  }

  return (
    known ?? { serial, use: "unknown", name: "", subject, notAfter, revokedAt: null, reason: null }
  );
}

function byName(index: CertificateIndex, target: string, nowMs: number): readonly IndexEntry[] {
  const isClient = withoutClientPrefix(target) !== target;
  const name = withoutClientPrefix(target);
  const named = index.entries.filter(
    (entry) => entry.name === name && (!isClient || entry.use !== "node"),
  );
  if (new Set(named.map((entry) => entry.use)).size > 1) {
    throw new CertificateError(
      "badArgument",
      `"${target}" is both a node and a client: name the ` +
        `file${isClient ? "" : ` or client-${name}`}, or the serial number.`,
    );
  }
  const good = named.filter(
    (entry) =>
      entry.revokedAt === null && (entry.notAfter === null || Date.parse(entry.notAfter) > nowMs),
  );
  if (good.length > 0) return good;
  const why = named.length === 0 ? "was issued here" : "is still valid";
  throw new CertificateError(
    "notFound",
    `No certificate of "${target}" ${why}. Name the file of the certificate, or its serial number.`,
  );
}
