/** `ferrite certs show`: prints the contents of certificate files, without their terminal control characters. */
import { readdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Command } from "commander";
import type { World, Style, Finish } from "../world.ts";
import { readPem, failsAs } from "./certificate-files.ts";
import { shown, outputOption } from "./certs-options.ts";
import { CertificateError } from "./errors.ts";
import { nullIfMissing } from "../errors.ts";
import { printable } from "../terminal/table.ts";
import {
  X509Certificate as NodeCertificate,
  hash,
  createPrivateKey,
  createPublicKey,
} from "node:crypto";
import { isSelfIssued } from "@ferrite/node/certificates";
import * as x509 from "./x509.ts";
import { DAY_MS } from "./authority.ts";
import { normalSerial } from "./certificate-index.ts";
import { keyName, isEncrypted } from "./keys.ts";
import { readRevocationList } from "./revocation-list.ts";

export type CertificateDescription = ReturnType<typeof describeCertificate>;

export interface KeyDescription {
  readonly kind: "privateKey";
  readonly file: string;
  readonly encrypted: boolean;
  /** Null when it is encrypted. */
  readonly key: string | null;
  /** SHA-256 of the public key, for matching it to a certificate. Null if the key is encrypted. */
  readonly publicKeyFingerprint: string | null;
}

export type ListDescription = ReturnType<typeof describeList>;

/** Describes the certificates, keys and revocation lists in a file. A description never contains private key material. */
export type FileDescription = CertificateDescription | KeyDescription | ListDescription;

const USES: Readonly<Record<string, string>> = {
  "1.3.6.1.5.5.7.3.1": "server",
  "1.3.6.1.5.5.7.3.2": "client",
  "1.3.6.1.5.5.7.3.3": "code signing",
  "1.3.6.1.5.5.7.3.4": "e-mail",
  "1.3.6.1.5.5.7.3.8": "timestamping",
  "1.3.6.1.5.5.7.3.9": "OCSP",
  "2.5.29.37.0": "anything",
};

const NAME_KINDS: Readonly<Record<string, string>> = {
  dns: "DNS",
  ip: "IP",
  url: "URI",
  email: "email",
};
const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----[^]*?-----END \1-----/g;

/**
 * Describes all PEM blocks of a file, in order.
 * @throws CertificateError badCertificate, badKey if a block is corrupt
 */
export function describeFile(pem: string, file: string, nowMs: number): FileDescription[] {
  return [...pem.matchAll(PEM_BLOCK)].flatMap(([block, label = ""]): FileDescription[] => {
    if (/^(?:TRUSTED |X509 )?CERTIFICATE$/.test(label))
      return [describeCertificate(block, file, nowMs)];
    if (label === "X509 CRL") return [describeList(block, file, nowMs)];
    return label.endsWith("PRIVATE KEY") ? [describeKey(block, file)] : [];
  });
}

/** @throws CertificateError badCertificate */
function describeCertificate(pem: string, file: string, nowMs: number) {
  let certificate: NodeCertificate;
  let parsed: x509.X509Certificate;
  let selfSigned: boolean;
  try {
    certificate = new NodeCertificate(pem);
    parsed = new x509.X509Certificate(new Uint8Array(certificate.raw));
    selfSigned = isSelfIssued(certificate) && certificate.verify(certificate.publicKey);
  } catch (cause) {
    throw new CertificateError("badCertificate", `${file} contains a corrupt certificate.`, {
      cause,
    });
  }
  const names = parsed.getExtension(x509.SubjectAlternativeNameExtension)?.names.items ?? [];
  const usages = parsed.getExtension(x509.ExtendedKeyUsageExtension)?.usages ?? [];
  const { name, hash: digest } = parsed.signatureAlgorithm as {
    name: string;
    hash?: { name: string };
  };
  return {
    kind: "certificate" as const,
    file,
    subject: parsed.subject,
    issuer: parsed.issuer,
    selfSigned,
    /** Lower-case hex. */
    serial: normalSerial(certificate.serialNumber),
    authority: certificate.ca,
    /** `DNS:node-1`, `IP:127.0.0.1`, `URI:...`, `email:...` */
    names: names.map(({ type, value }) => `${NAME_KINDS[type] ?? type}:${value}`),
    /** The extended key usages in words. Empty if the certificate does not restrict them. */
    uses: usages.map((usage) => USES[String(usage)] ?? String(usage)),
    validFrom: parsed.notBefore.toISOString(),
    validUntil: parsed.notAfter.toISOString(),
    /** Whole days until expiry; negative after it. */
    daysLeft: daysUntil(parsed.notAfter.getTime(), nowMs),
    key: keyName(certificate.publicKey),
    signature: digest === undefined ? name : `${name} ${digest.name}`,
    /** SHA-256, lower-case hex. */
    fingerprint: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
  };
}

function describeKey(pem: string, file: string): KeyDescription {
  if (isEncrypted(pem)) {
    return { kind: "privateKey", file, encrypted: true, key: null, publicKeyFingerprint: null };
  }
  try {
    const key = createPrivateKey(pem);
    const publicKeyFingerprint = hash(
      "sha256",
      createPublicKey(key).export({ type: "spki", format: "der" }),
    );
    return { kind: "privateKey", file, encrypted: false, key: keyName(key), publicKeyFingerprint };
  } catch (cause) {
    throw new CertificateError("badKey", `${file} contains a corrupt private key.`, { cause });
  }
}

function describeList(pem: string, file: string, nowMs: number) {
  const list = readRevocationList(pem, file);
  return {
    kind: "revocationList" as const,
    file,
    issuer: list.issuer,
    number: list.number === null ? null : String(list.number),
    thisUpdate: new Date(list.thisUpdateMs).toISOString(),
    nextUpdate: list.nextUpdateMs === null ? null : new Date(list.nextUpdateMs).toISOString(),
    daysLeft: list.nextUpdateMs === null ? null : daysUntil(list.nextUpdateMs, nowMs),
    revoked: list.revocations.map(({ serial, revokedAtMs, reason }) => ({
      serial: normalSerial(serial),
      revokedAt: new Date(revokedAtMs).toISOString(),
      reason,
    })),
  };
}

function daysUntil(untilMs: number, nowMs: number): number {
  return Math.floor((untilMs - nowMs) / DAY_MS);
}

/** An expiry within this many days is highlighted. */
export const SOON_DAYS = 30;
/** Only the newest revocations are shown; `-o json` has all. */
export const REVOKED_SHOWN_MAX = 20;

type Row = readonly [string, string];

export function descriptionLines(description: FileDescription, style: Style): string[] {
  const [title, rows] = titledRows(description, style);
  const width = Math.max(...rows.map(([name]) => name.length));
  return [
    style.bold(printable(`${description.file}: ${title}`)),
    ...rows.map(([name, text]) => `  ${style.dim(name.padEnd(width))}  ${text}`),
  ];
}

function titledRows(description: FileDescription, style: Style): [title: string, rows: Row[]] {
  if (description.kind === "revocationList")
    return ["a revocation list", listRows(description, style)];
  if (description.kind === "certificate")
    return [description.authority ? "a CA" : "a certificate", certificateRows(description, style)];
  return [`a private key${description.encrypted ? ", encrypted" : ""}`, keyRows(description)];
}

function certificateRows(certificate: CertificateDescription, style: Style): Row[] {
  const { names, uses, issuer } = certificate;
  return [
    ["subject", printable(certificate.subject)],
    ["issuer", certificate.selfSigned ? "itself" : printable(issuer)],
    ["serial", certificate.serial],
    ["names", names.length === 0 ? "none" : printable(names.join(", "))],
    ["usage", certificate.authority ? "a CA" : usesText(uses)],
    ["valid", `${day(certificate.validFrom)} to ${day(certificate.validUntil)}`],
    ["left", leftText(certificate.daysLeft, style)],
    ["key", printable(`${certificate.key}, signed with ${certificate.signature}`)],
    ["SHA-256", certificate.fingerprint],
  ];
}

function usesText(uses: readonly string[]): string {
  return uses.length === 0 ? "any (not restricted)" : printable(uses.join(" and "));
}

function keyRows(key: KeyDescription): Row[] {
  if (key.encrypted) return [["key", "the algorithm cannot be read without the passphrase"]];
  return [
    ["key", printable(key.key ?? "unknown")],
    ["public", key.publicKeyFingerprint ?? ""],
  ];
}

function listRows(list: ListDescription, style: Style): Row[] {
  const newest = list.revoked
    .toSorted((a, b) => b.revokedAt.localeCompare(a.revokedAt))
    .slice(0, REVOKED_SHOWN_MAX);
  const more = list.revoked.length - newest.length;
  const due = list.nextUpdate === null ? "not specified" : day(list.nextUpdate);
  return [
    ["issuer", printable(list.issuer)],
    ["number", list.number ?? "none"],
    ["signed", day(list.thisUpdate)],
    ["due", list.daysLeft === null ? due : `${due} (${leftText(list.daysLeft, style)})`],
    ["revoked", String(list.revoked.length)],
    ...newest.map(({ serial, revokedAt, reason }): Row => [
      "",
      `${serial}  ${day(revokedAt)}  ${reason}`,
    ]),
    ...(more > 0 ? [["", `and ${more} more`] as const] : []),
  ];
}

/** The remaining validity, such as "12 days", highlighted if it needs attention. */
export function leftText(daysLeft: number, style: Style): string {
  // Days are rounded down, so -1 means that it expired within the last day.
  if (daysLeft === -1) return style.bad("expired less than a day ago");
  if (daysLeft < 0) return style.bad(`expired ${daysText(-daysLeft - 1)} ago`);
  const text = daysLeft === 0 ? "less than a day" : daysText(daysLeft);
  return daysLeft < SOON_DAYS ? style.bad(text) : text;
}

function daysText(days: number): string {
  return days === 1 ? "1 day" : `${days} days`;
}

function day(time: string): string {
  return time.slice(0, 16).replace("T", " ");
}

const NOTES = `
For a directory, this shows every file whose name indicates a certificate, key or revocation list. Private key material
is never printed.

Examples:
  $ ferrite certs show certs/node-1.crt
  $ ferrite certs show certs -o json | jq '.[] | select(.daysLeft < 30) | .file'`;

const ENDINGS = /\.(crt|cer|pem|key|crl)$/;
/** The limit on files per directory. */
const FILES_MAX = 1000;

export function showCommand(world: World, finish: Finish): Command {
  return new Command("show")
    .description("show the contents of certificates, keys and revocation lists")
    .argument("<files...>", "files or directories")
    .addOption(outputOption())
    .addHelpText("after", NOTES)
    .action(async (paths: readonly string[], flags: { readonly output: "text" | "json" }) => {
      const found: FileDescription[] = [];
      const problems: string[] = [];
      for (const path of paths) {
        for (const file of await expand(resolve(world.workingDirectory, path))) {
          try {
            found.push(...describeFile(await readPem(file), shown(world, file), Date.now()));
          } catch (error) {
            if (!(error instanceof CertificateError)) throw error;
            problems.push(error.message);
          }
        }
      }
      const lines = found.flatMap((each) => ["", ...descriptionLines(each, world.style)]).slice(1);
      if (flags.output === "json") world.print(JSON.stringify(found, null, 2));
      else for (const line of lines) world.print(line);
      for (const problem of problems) world.complain(`ferrite: ${problem}`);
      finish(problems.length > 0 ? 1 : 0);
    });
}

/** Expands a directory to the files with a known extension in it and in its direct subdirectories. */
async function expand(path: string): Promise<readonly string[]> {
  const info = await stat(path)
    .catch(nullIfMissing)
    .catch(failsAs(`${path} cannot be read`));
  if (info?.isDirectory() !== true) return [path];
  const names = await readdir(path, { recursive: true }).catch(failsAs(`${path} cannot be read`));
  const files = names.filter((name) => ENDINGS.test(name) && name.split(/[/\\]/).length <= 2);
  if (files.length === 0) {
    throw new CertificateError(
      "notFound",
      `${path} contains no certificates, keys or revocation lists.`,
    );
  }
  if (files.length > FILES_MAX) {
    throw new CertificateError(
      "badArgument",
      `${path} contains more than ${FILES_MAX} files: specify the files to show.`,
    );
  }
  return files.toSorted().map((name) => join(path, name));
}
