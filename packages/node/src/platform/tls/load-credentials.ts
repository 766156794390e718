/** Parses and validates one set of certificate files, and tests it with a handshake. */
import type { KeyObject, X509Certificate } from "node:crypto";
import {
  anchorProblems,
  readAuthorities,
  readCertificates,
  type CertificateFile,
} from "./certificate-file.ts";
import { comparableNamesOf, isSelfIssued } from "./certificate-contents.ts";
import { TrustAnchors, verifyChain } from "./chain.ts";
import type { ChainCache } from "./chain-cache.ts";
import { lastingWarnings, timeDependentWarnings } from "./credential-warnings.ts";
import { CertificateError, certificateError, type CertificateProblem } from "./errors.ts";
import type { LoadedCredentials } from "./live-credentials.ts";
import { proveByHandshake } from "./loopback-proof.ts";
import { ownCertificateProblems, type OwnCertificate } from "./own-certificate.ts";
import { hasEncryptedKey, openPrivateKey, passphraseIn, type Passphrase } from "./private-key.ts";
import { collect, nameOf, type RawFiles } from "./read-files.ts";
import type { RevocationList } from "./revocation-list.ts";
import { readRevocationLists } from "./revocation-file.ts";
import { RevocationLists } from "./revocation-lists.ts";
import type { CredentialSource } from "./source.ts";

const NO_CERTIFICATES: CertificateFile = { certificates: [], remarks: [] };

/** The caller assigns the generation number when it activates the files. */
export interface LoadedFiles extends Omit<LoadedCredentials, "generation"> {
  readonly chain: readonly X509Certificate[];
  readonly authorities: readonly X509Certificate[];
  readonly lists: readonly RevocationList[];
  readonly keyIsReadableByOthers: boolean;
  /** All non-fatal problems at the given time. */
  readonly warnings: (nowMs: number) => readonly string[];
  /** The warnings that do not depend on the time. */
  readonly lastingWarnings: readonly string[];
  /** The digest of the raw files. */
  readonly digest: string;
  /** Fingerprints that depend only on the parsed contents, not on the files' format. */
  readonly contents: {
    readonly identity: string;
    readonly trust: string;
    readonly revocations: string;
  };
}

/** The result of validation, even if the files are unusable. */
export interface Examination {
  readonly problems: readonly CertificateProblem[];
  readonly warnings: (nowMs: number) => readonly string[];
  readonly lastingWarnings: readonly string[];
  readonly own: OwnCertificate | null;
  readonly anchors: TrustAnchors;
}

/** @throws CertificateError that lists every problem */
export async function loadCredentials(
  raw: RawFiles,
  source: CredentialSource,
  memory: ChainCache,
  nowMs: number,
): Promise<LoadedFiles> {
  const found = await examine(raw, source, memory, nowMs);
  const { problems, warnings, own, anchors } = found;
  const [first, ...others] = problems;
  if (first !== undefined) throw new CertificateError([first, ...others]);
  if (own === null || own.key === null) {
    throw certificateError("malformedCertificate", `${nameOf(raw.cert)} cannot be used.`);
  }
  const { authorities, lists } = anchors;
  return {
    certificate: own.chain[0],
    chain: own.chain,
    authorities,
    lists: lists.lists,
    warnings,
    lastingWarnings: found.lastingWarnings,
    keyIsReadableByOthers: raw.key.isReadableByOthers,
    digest: raw.digest,
    contents: {
      // The key need not be included, because the certificate determines it.
      identity: fingerprints(own.chain).join(" "),
      trust: fingerprints(authorities).toSorted().join(" "),
      revocations: lists.lists
        .map((list) => list.fingerprint)
        .sort()
        .join(" "),
    },
    contextOptions: contextOptions(own.chain, own.key, anchors),
    hasAuthorities: authorities.length > 0,
    verify: (chain, usage, atMs) => verifyChain(anchors, chain, usage, atMs),
  };
}

/** Validates all files and continues after errors, so that all problems are reported together. */
export async function examine(
  raw: RawFiles,
  source: CredentialSource,
  memory: ChainCache,
  nowMs: number,
): Promise<Examination> {
  const problems: CertificateProblem[] = [];
  const attempt = async <T>(work: () => T | Promise<T>, otherwise: T): Promise<T> =>
    (await collect(problems, work)) ?? otherwise;
  const ownFile = await attempt(() => readCertificates(raw.cert, "certificate"), NO_CERTIFICATES);
  const chain = ownFile.certificates;
  const key = await attempt<KeyObject | null>(() => {
    const passphrase = hasEncryptedKey(raw.key) ? passphraseOf(raw, source) : null;
    return openPrivateKey(raw.key, passphrase, (each) =>
      chain.some((certificate) => certificate.checkPrivateKey(each)),
    );
  }, null);
  const authorityFiles = await attempt(
    () => readAuthorities(raw.authorities, memory),
    NO_CERTIFICATES,
  );
  const authorities = authorityFiles.certificates;
  const found = raw.revocations;
  const parsed = await attempt(() => (found === null ? [] : readRevocationLists(found)), []);
  const lists = new RevocationLists(parsed, source.staleLists, memory);
  const anchors = new TrustAnchors(authorities, lists, memory);
  if (authorities.length > 0) {
    problems.push(...anchorProblems(anchors, raw.authorities[0], nowMs));
  }
  await checkSignatures(anchors, chain);
  if (found !== null) problems.push(...listProblems(anchors, nameOf(found)));
  const own: OwnCertificate | null =
    chain.length === 0 ? null : { chain, key, certFile: raw.cert, keyFile: raw.key };
  if (own !== null) {
    const readable = authorities.length > 0 || raw.authorities.length === 0;
    const ofOwn = ownCertificateProblems(own, source, anchors, nowMs);
    // If the CAs were unreadable, that is already reported, and "untrusted" would only be a consequence.
    problems.push(...ofOwn.filter(({ code }) => readable || code !== "untrusted"));
    if (problems.length === 0 && key !== null) {
      const failure = await proveByHandshake({
        contextOptions: contextOptions(chain, key, anchors),
        certificate: chain[0],
        isMutual: source.use === "peers",
      });
      const text = `${nameOf(raw.cert)} does not pass a handshake of this node with itself: ${failure}.`;
      if (failure !== null) problems.push({ code: "handshakeFailed", text });
    }
  }
  const lasting = [
    ...ownFile.remarks,
    ...authorityFiles.remarks,
    ...(own === null ? [] : lastingWarnings(own, source, anchors)),
  ];
  const warnings = (atMs: number): readonly string[] =>
    own === null ? lasting : [...lasting, ...timeDependentWarnings(own, source, anchors, atMs)];
  return { problems, warnings, lastingWarnings: lasting, own, anchors };
}

/** @throws CertificateError passphraseMissing, passphraseWrong */
function passphraseOf({ key, passphrase }: RawFiles, { settings }: CredentialSource): Passphrase {
  if (passphrase !== null) return passphraseIn(passphrase);
  const text = `${nameOf(key)} is encrypted: put its passphrase into a file and set ${settings.passphrase}.`;
  throw certificateError("passphraseMissing", text);
}

/**
 * Verifies the lists' signatures against all known issuers in the background, because hashing a large list would block
 * the event loop.
 */
async function checkSignatures(
  anchors: TrustAnchors,
  own: readonly X509Certificate[],
): Promise<void> {
  for (const list of anchors.lists.lists) {
    const signers = [
      ...anchors.authoritiesNamed(list.issuerName),
      ...anchors.memory.intermediatesNamed(list.issuerName),
      ...own.filter((each) => comparableNamesOf(each).subjectName === list.issuerName),
    ];
    for (const signer of signers) await list.checkSignature(signer);
  }
}

/** Rejects a list with an invalid signature, which could be forged. */
function listProblems(anchors: TrustAnchors, file: string): readonly CertificateProblem[] {
  const foreign = anchors.lists.lists.filter((list) => {
    const named = anchors.authoritiesNamed(list.issuerName);
    return named.length > 0 && !named.some((each) => list.isSignedBy(each));
  });
  return foreign.map(() => ({
    code: "badRevocationList",
    text: `${file} holds a revocation list that was not signed by the CA that it names.`,
  }));
}

function contextOptions(
  chain: readonly X509Certificate[],
  key: KeyObject,
  anchors: TrustAnchors,
): LoadedCredentials["contextOptions"] {
  const { authorities } = anchors;
  const isPartial = authorities.some((each) => !isSelfIssued(each) && anchors.isEnd(each));
  return {
    cert: chain.map((each) => each.toString()).join(""),
    key: key.export({ type: "pkcs8", format: "pem" }),
    ...(authorities.length === 0 ? {} : { ca: authorities.map((each) => each.toString()) }),
    ...(isPartial ? { allowPartialTrustChain: true } : {}),
  };
}

function fingerprints(certificates: readonly X509Certificate[]): string[] {
  return certificates.map((each) => each.fingerprint256);
}
