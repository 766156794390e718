/**
 * Records issued certificates in the CA's index. Callers do this before writing the files, because an unrecorded
 * certificate cannot be revoked by name.
 */
import { X509Certificate } from "node:crypto";
import {
  normalSerial,
  readIndex,
  writeIndex,
  type CertificateUse,
  type IndexEntry,
} from "./certificate-index.ts";
import { withLock } from "./directory-lock.ts";
import type { OpenedAuthority } from "./open-authority.ts";
import type { CertificatePair } from "./authority.ts";
import { writePair } from "./certificate-files.ts";

export interface IssuedPair {
  readonly use: CertificateUse;
  readonly name: string;
  readonly pair: CertificatePair;
}

type IndexedAuthority = Pick<OpenedAuthority, "layout" | "fingerprint">;

/** @throws CertificateError busy, badIndex, fileSystem */
export async function recordIssued(
  authority: IndexedAuthority,
  issued: {
    readonly certificatePem: string;
    readonly use: CertificateUse | "unknown";
    readonly name: string;
  },
): Promise<void> {
  const certificate = new X509Certificate(issued.certificatePem);
  const entry: IndexEntry = {
    serial: normalSerial(certificate.serialNumber),
    use: issued.use,
    name: issued.name,
    // Node.js separates the parts of a distinguished name with newlines.
    subject: certificate.subject.replaceAll("\n", ", "),
    notAfter: certificate.validToDate.toISOString(),
    revokedAt: null,
    reason: null,
  };
  const { indexFile } = authority.layout;
  await withLock(`${indexFile}.lock`, async () => {
    const index = await readIndex(indexFile, authority.fingerprint);
    await writeIndex(indexFile, { ...index, entries: [...index.entries, entry] });
  });
}

/** Records a certificate, and then writes it and its key to the directory of the CA. @throws CertificateError */
export async function storeIssued(
  authority: IndexedAuthority,
  { use, name, pair }: IssuedPair,
  force = true,
): Promise<void> {
  await recordIssued(authority, { certificatePem: pair.certificatePem, use, name });
  await writePair(authority.layout[use](name), pair, { force });
}
