/** Revokes certificates and signs the resulting revocation list. */
import { DAY_MS } from "./authority.ts";
import { CERTIFICATE_MODE, readPemIfThere, replaceFile } from "./certificate-files.ts";
import {
  readIndex,
  writeIndex,
  normalSerial,
  withLock,
  type CertificateIndex,
  type IndexEntry,
} from "./certificate-index.ts";
import { DER_INTEGER_MAX, type Revocation } from "./revocation-entries.ts";
import { CertificateError } from "./errors.ts";
import type { OpenedAuthority } from "./open-authority.ts";
import {
  isSignedBy,
  readRevocationList,
  signRevocationList,
  type RevocationList,
} from "./revocation-list.ts";

/** An expired certificate needs no entry in the list, but keeps it this long for machines whose clocks are behind. */
const KEPT_AFTER_EXPIRY_MS = DAY_MS;

export interface PublishedList {
  readonly file: string;
  readonly number: bigint;
  readonly revoked: number;
  readonly nextUpdate: Date;
  /** The revocations that are new in this list. */
  readonly added: readonly IndexEntry[];
}

/**
 * Signs the next list. `choose` selects the certificates to revoke while the index is locked. The index is written
 * before the list, so after a crash in between, the next list has the revocation.
 * @throws CertificateError busy, badIndex, badCertificate, fileSystem
 */
export async function publishRevocations(
  authority: OpenedAuthority,
  options: {
    readonly days: number;
    readonly nowMs: number;
    readonly choose: (index: CertificateIndex) => readonly IndexEntry[];
  },
): Promise<PublishedList> {
  const { layout, fingerprint, signer } = authority;
  return await withLock(`${layout.indexFile}.lock`, async () => {
    const published = await readPublished(authority);
    const known = withPublished(await readIndex(layout.indexFile, fingerprint), published);
    const added = options.choose(known);
    const entries = merged(known.entries, added);
    const number = nextNumber(known.crlNumber, published);
    await writeIndex(layout.indexFile, { ...known, crlNumber: indexed(number), entries });
    const revocations = listed(entries, options.nowMs);
    const { days, nowMs } = options;
    const pem = await signRevocationList(signer, { number, revocations, days, nowMs });
    await replaceFile(layout.crlFile, pem, CERTIFICATE_MODE);
    const nextUpdate = new Date(nowMs + days * DAY_MS);
    return { file: layout.crlFile, number, revoked: revocations.length, nextUpdate, added };
  });
}

async function readPublished({ layout, signer }: OpenedAuthority): Promise<RevocationList | null> {
  const pem = await readPemIfThere(layout.crlFile);
  if (pem === null) return null;
  const list = readRevocationList(pem, layout.crlFile);
  if (await isSignedBy(pem, signer.certificate, layout.crlFile)) return list;
  throw new CertificateError(
    "badCertificate",
    `${layout.crlFile} is the revocation list of another CA (${list.issuer}). Move it away ` +
      "first.",
  );
}

/** Adds the revocations of the published list, so that they survive the loss of the index. */
function withPublished(
  index: CertificateIndex,
  published: RevocationList | null,
): CertificateIndex {
  const entries = (published?.revocations ?? []).map((revocation) => ({
    serial: normalSerial(revocation.serial),
    use: "unknown" as const,
    name: "",
    subject: "",
    notAfter: null,
    revokedAt: new Date(revocation.revokedAtMs).toISOString(),
    reason: revocation.reason,
  }));
  const known = new Map(index.entries.map((entry) => [entry.serial, entry]));
  const missing = entries.filter((entry) => (known.get(entry.serial)?.revokedAt ?? null) === null);
  return { ...index, entries: merged(index.entries, missing) };
}

/** Applies each revocation to the entry with the same serial number, or adds a new entry. */
function merged(entries: readonly IndexEntry[], added: readonly IndexEntry[]): IndexEntry[] {
  const bySerial = new Map(entries.map((entry) => [entry.serial, entry]));
  for (const entry of added) {
    const known = bySerial.get(entry.serial) ?? entry;
    bySerial.set(entry.serial, { ...known, revokedAt: entry.revokedAt, reason: entry.reason });
  }
  return [...bySerial.values()];
}

function nextNumber(last: number, published: RevocationList | null): bigint {
  const [inIndex, inList] = [BigInt(last), published?.number ?? 0n];
  const before = inIndex > inList ? inIndex : inList;
  if (before >= DER_INTEGER_MAX) {
    throw new CertificateError(
      "badIndex",
      `The number of the last revocation list (${before}) cannot be incremented.`,
    );
  }
  return before + 1n;
}

/**
 * Other tools start with CRL numbers that JSON cannot hold exactly. The index then saturates, and the list has the
 * exact number.
 */
function indexed(number: bigint): number {
  return Number(number > Number.MAX_SAFE_INTEGER ? Number.MAX_SAFE_INTEGER : number);
}

function listed(entries: readonly IndexEntry[], nowMs: number): Revocation[] {
  return entries.flatMap(({ serial, revokedAt, reason, notAfter }) => {
    if (revokedAt === null) return [];
    const isPast = notAfter !== null && Date.parse(notAfter) + KEPT_AFTER_EXPIRY_MS < nowMs;
    if (isPast) return [];
    return [{ serial, revokedAtMs: Date.parse(revokedAt), reason: reason ?? "unspecified" }];
  });
}
