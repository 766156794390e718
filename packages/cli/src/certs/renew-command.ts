/** `ferrite certs renew`: replaces a certificate with one that has the same subject, names and usages. */
import { resolve } from "node:path";
import { webcrypto, X509Certificate as NodeCertificate } from "node:crypto";
import { Command } from "commander";
import type { World } from "../world.ts";
import { exchangePair, oldFile, readPemIfThere } from "./certificate-files.ts";
import {
  certificateFile,
  keyFileFor,
  readCertificate,
  algorithmOption,
  newKeyPassphrase,
  parseDays,
  shown,
  withSigning,
  signingAuthority,
  type SigningFlags,
} from "./certs-options.ts";
import { normalSerial, readIndex, recordIssued, type IndexEntry } from "./certificate-index.ts";
import { layoutOf } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import {
  algorithmOfKey,
  generateKeys,
  encryptKey,
  isEncrypted,
  type KeyAlgorithm,
} from "./keys.ts";
import { DAY_MS, pemOf, pemOfKey, type OpenedAuthority } from "./authority.ts";
import * as x509 from "./x509.ts";
import { signCertificate } from "./issue.ts";

/** @throws CertificateError badCertificate for a CA or a certificate without extended key usage */
function renewedExtensions(old: x509.X509Certificate): x509.Extension[] {
  const subject = old.subject;
  if (old.getExtension(x509.BasicConstraintsExtension)?.ca === true) {
    throw new CertificateError(
      "badCertificate",
      `"${subject}" is a CA. Create a new one with \`ferrite certs init\`; ` +
        "docs/operating/certificates.md describes CA rotation.",
    );
  }
  const usages = old.getExtension(x509.ExtendedKeyUsageExtension);
  if (usages === null) {
    throw new CertificateError(
      "badCertificate",
      `"${subject}" has no extended key usage: create a new certificate with \`ferrite certs ` +
        "node` or `client`.",
    );
  }
  const names = old.getExtension(x509.SubjectAlternativeNameExtension);
  return names === null ? [usages] : [usages, names];
}

function likeKeyOf(old: x509.X509Certificate): KeyAlgorithm {
  const algorithm = algorithmOfKey(new NodeCertificate(Buffer.from(old.rawData)).publicKey);
  if (algorithm !== null) return algorithm;
  throw new CertificateError(
    "badArgument",
    `"${old.subject}" uses a key algorithm that Ferrite cannot generate: choose one with ` +
      "--algorithm, or use --keep-key.",
  );
}

/** Rounding removes the minutes by which certificates are backdated. */
function daysOf(old: x509.X509Certificate): number {
  return Math.max(1, Math.round((old.notAfter.getTime() - old.notBefore.getTime()) / DAY_MS));
}

interface Flags extends SigningFlags {
  readonly days?: number;
  readonly algorithm?: KeyAlgorithm;
  readonly key?: string;
  readonly keepKey: boolean;
  readonly keyPassphraseFile?: string;
  readonly newAuthority: boolean;
}

const NOTES = `
The new certificate keeps the subject, names and usages. It gets new dates, a new serial number and, without --keep-key,
a new key. The files are replaced in place, and a running node reloads them automatically. The old files are kept with
the suffix .old, and the old certificate remains valid until it expires or is revoked.

Examples:
  $ ferrite certs renew node-1
  $ ferrite certs renew client-app --days 30
  $ ferrite certs renew certs/node-1.crt --keep-key
  $ ferrite certs renew node-1 --ca-dir new-ca --new-authority     switch to another CA`;

export function renewCommand(world: World): Command {
  return withSigning(new Command("renew"))
    .description("replace a certificate with a new one")
    .argument("<name|file>", "a node name, a client name or a certificate file")
    .option(
      "--days <days>",
      "validity in days (default: the same as the old certificate)",
      parseDays,
    )
    .addOption(algorithmOption())
    .option(
      "--key <file>",
      "the key file, if it cannot be derived from the certificate's file name",
    )
    .option("--keep-key", "reuse the existing key", false)
    .option("--key-passphrase-file <file>", "encrypt the new key with the passphrase in this file")
    .option("--new-authority", "allow the old certificate to be from a different CA", false)
    .addHelpText("after", NOTES)
    .action(async (target: string, flags: Flags) => renew(world, target, flags));
}

async function renew(world: World, target: string, flags: Flags): Promise<void> {
  const layout = layoutOf(resolve(world.workingDirectory, flags.out));
  const certFile = certificateFile(world, layout, target);
  const old = await readCertificate(world, certFile);
  const keyFile = flags.keepKey ? null : keyFileFor(world, certFile, flags.key);
  await checkEncryption(world, keyFile, flags);
  const authority = await signingAuthority(world, flags);
  if (!flags.newAuthority) await requireSigned(old, authority, shown(world, certFile));
  const { entries } = await readIndex(authority.layout.indexFile, authority.fingerprint);
  const known = entries.find(({ serial }) => serial === normalSerial(old.serialNumber));
  refuseRevoked(known, shown(world, certFile));
  const passphrase = await newKeyPassphrase(world, flags.keyPassphraseFile);
  const extensions = renewedExtensions(old);
  const keys = flags.keepKey ? null : await generateKeys(flags.algorithm ?? likeKeyOf(old));
  const certificate = await signCertificate(authority.signer, {
    subject: old.subjectName,
    publicKey: keys?.publicKey ?? old.publicKey,
    days: flags.days ?? daysOf(old),
    nowMs: Date.now(),
    extensions,
  });
  const certificatePem = pemOf(certificate);
  const { use, name } = known ?? {
    use: "unknown" as const,
    name: old.subjectName.getField("CN")[0] ?? "",
  };
  await recordIssued(authority, { certificatePem, use, name });
  const isKept = keyFile === null || keys === null;
  const key = isKept
    ? null
    : { file: keyFile, pem: encryptKey(pemOfKey(keys.privateKey), passphrase) };
  await exchangePair(certFile, certificatePem, key);
  const files = [certFile, ...(keyFile === null ? [] : [keyFile])];
  world.print(`Renewed: ${files.map((file) => shown(world, file)).join(", key ")}`);
  world.print(`Old:     ${files.map((file) => shown(world, oldFile(file))).join(", ")}`);
}

/** Prevents a forgotten option from replacing an encrypted key with an unencrypted one. */
async function checkEncryption(world: World, keyFile: string | null, flags: Flags): Promise<void> {
  if (keyFile === null) {
    const unused = flags.algorithm ?? flags.keyPassphraseFile;
    if (unused === undefined) return;
    throw new CertificateError(
      "badArgument",
      "--keep-key reuses the existing key: omit the options for a new key.",
    );
  }
  const pem = (await readPemIfThere(keyFile)) ?? "";
  if (!isEncrypted(pem) || flags.keyPassphraseFile !== undefined) return;
  throw new CertificateError(
    "badPassphrase",
    `${shown(world, keyFile)} is encrypted: supply a passphrase for the new key with ` +
      "--key-passphrase-file, or use --keep-key.",
  );
}

async function requireSigned(
  old: x509.X509Certificate,
  authority: OpenedAuthority,
  file: string,
): Promise<void> {
  const signer = authority.signer.certificate;
  const isOurs = await old.verify({ publicKey: signer.publicKey, signatureOnly: true }, webcrypto);
  if (isOurs) return;
  throw new CertificateError(
    "badAuthority",
    `${file} was signed by "${old.issuer}", not by "${signer.subject}" of ` +
      `${authority.layout.directory}. Specify that CA's directory with --ca-dir, or switch to ` +
      "this CA with --new-authority.",
  );
}

function refuseRevoked(entry: IndexEntry | undefined, file: string): void {
  if (entry === undefined || entry.revokedAt === null) return;
  throw new CertificateError(
    "badCertificate",
    `${file} was revoked on ${entry.revokedAt} (${entry.reason ?? "unspecified"}). To issue a ` +
      "new certificate, run `ferrite certs node` or `ferrite certs client` with --force.",
  );
}
