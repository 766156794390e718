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
    subject: oneLine(certificate.subject),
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

/** Node.js separates the parts of a distinguished name with newlines. */
export function oneLine(name: string): string {
  return name.split("\n").join(", ");
}
