/**
 * Signs certificates for nodes and clients.
 *
 * A node certificate has the node name as a DNS entry, which is its identity among peers, and is valid for server and
 * client authentication. A client certificate is valid for client authentication only, so the peer port never accepts
 * it.
 */
import { webcrypto } from "node:crypto";
import * as x509 from "./x509.ts";
import {
  BACKDATE_MS,
  DAY_MS,
  checkDays,
  openAuthority,
  pemOf,
  pemOfKey,
  randomSerial,
  type SigningAuthority,
  type AuthorityOptions,
} from "./authority.ts";
import type { CertificatePair } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import { generateKeys } from "./keys.ts";
import {
  alternativeNameOf,
  checkClientName,
  checkNodeName,
  emailNameOf,
  isHostName,
  uriNameOf,
  type AlternativeName,
} from "./subject-names.ts";

export const NODE_DAYS_DEFAULT = 365;
export const CLIENT_DAYS_DEFAULT = 365;
/** The limit on requested names per certificate, which keeps handshakes small. */
export const HOSTS_MAX = 100;

const LOOPBACK_NAMES: readonly AlternativeName[] = [
  { type: "dns", value: "localhost" },
  { type: "ip", value: "127.0.0.1" },
  { type: "ip", value: "::1" },
];

interface LeafOptions extends Pick<AuthorityOptions, "algorithm" | "nowMs"> {
  readonly name: string;
  /** URIs that identify the holder, such as `spiffe://example.org/ferrite/node-1`. */
  readonly uris?: readonly string[];
  /** Default 365. */
  readonly days?: number;
}

export interface NodeCertificateOptions extends LeafOptions {
  /** The node's name in the cluster (`node-name`); always covered. */
  readonly name: string;
  /** Further DNS names and IP addresses at which clients reach the node. */
  readonly hosts?: readonly string[];
  /** Also cover localhost, 127.0.0.1 and ::1, so that clients on the same machine can verify it. Default true. */
  readonly loopback?: boolean;
}

export interface ClientCertificateOptions extends LeafOptions {
  /** The common name. It also becomes a DNS entry if it is a valid host name and no other names are given. */
  readonly name: string;
  /** With `tls-auth-clients-user SAN-DNS`, there must be exactly one. */
  readonly dnsNames?: readonly string[];
  readonly emails?: readonly string[];
}

/**
 * Makes a key and a certificate for a node, signed by `authority`.
 * @throws CertificateError badArgument, badAuthority
 */
export async function issueNodeCertificate(
  authority: CertificatePair,
  options: NodeCertificateOptions,
): Promise<CertificatePair> {
  checkNodeName(options.name);
  const hosts = options.hosts ?? [];
  const uris = options.uris ?? [];
  checkCount(hosts.length + uris.length, "hosts");
  const names: AlternativeName[] = [
    { type: "dns", value: options.name },
    ...hosts.map(alternativeNameOf),
    ...((options.loopback ?? true) ? LOOPBACK_NAMES : []),
    ...uris.map(uriNameOf),
  ];
  const usages = [x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth];
  return issue(authority, { ...options, days: options.days ?? NODE_DAYS_DEFAULT }, names, usages);
}

/**
 * Makes a key and a certificate for a client program, signed by `authority`.
 * @throws CertificateError badArgument, badAuthority
 */
export async function issueClientCertificate(
  authority: CertificatePair,
  options: ClientCertificateOptions,
): Promise<CertificatePair> {
  checkClientName(options.name);
  const given: AlternativeName[] = [
    ...(options.dnsNames ?? []).map(alternativeNameOf),
    ...(options.uris ?? []).map(uriNameOf),
    ...(options.emails ?? []).map(emailNameOf),
  ];
  checkCount(given.length, "names");
  if (given.length === 0 && isHostName(options.name))
    given.push({ type: "dns", value: options.name });
  const usages = [x509.ExtendedKeyUsage.clientAuth];
  return issue(authority, { ...options, days: options.days ?? CLIENT_DAYS_DEFAULT }, given, usages);
}

function checkCount(count: number, what: string): void {
  if (count <= HOSTS_MAX) return;
  throw new CertificateError(
    "badArgument",
    `${count} ${what} exceed the limit of ${HOSTS_MAX} per certificate.`,
  );
}

async function issue(
  authority: CertificatePair,
  { name, algorithm, days, nowMs = Date.now() }: LeafOptions & { readonly days: number },
  names: readonly AlternativeName[],
  usages: x509.ExtendedKeyUsage[],
): Promise<CertificatePair> {
  const signer = await openAuthority(authority);
  const { publicKey, privateKey } = await generateKeys(algorithm);
  const alike = Map.groupBy(names, ({ type, value }) => `${type}:${value.toLowerCase()}`);
  const distinct = Array.from(alike.values(), ([first]) => first);
  const extensions: x509.Extension[] = [new x509.ExtendedKeyUsageExtension(usages, false)];
  if (distinct.length > 0)
    extensions.push(new x509.SubjectAlternativeNameExtension(distinct, false));
  const leaf = { subject: [{ CN: [name] }], publicKey, days, nowMs, extensions };
  return {
    certificatePem: pemOf(await signCertificate(signer, leaf)),
    privateKeyPem: pemOfKey(privateKey),
  };
}

/** The fields that differ between leaf certificates. */
export interface LeafContents {
  readonly subject: x509.X509CertificateCreateParamsName;
  readonly publicKey: x509.PublicKeyType;
  readonly days: number;
  /** Unix ms from which validity counts. */
  readonly nowMs: number;
  /** Extended key usage and alternative names. */
  readonly extensions: readonly x509.Extension[];
}

/**
 * Signs a leaf certificate, which can never sign other certificates.
 * @throws CertificateError badArgument or badAuthority if it would outlive the CA
 */
export async function signCertificate(
  signer: SigningAuthority,
  leaf: LeafContents,
): Promise<x509.X509Certificate> {
  return await x509.X509CertificateGenerator.create(
    {
      serialNumber: randomSerial(),
      subject: leaf.subject,
      issuer: signer.certificate.subjectName,
      notBefore: new Date(leaf.nowMs - BACKDATE_MS),
      notAfter: endOfValidity(signer.certificate, leaf),
      publicKey: leaf.publicKey,
      signingKey: signer.signingKey,
      signingAlgorithm: signer.signingAlgorithm,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        ...leaf.extensions,
        await x509.SubjectKeyIdentifierExtension.create(leaf.publicKey, false, webcrypto),
        await authorityKeyIdentifier(signer.certificate),
      ],
    },
    webcrypto,
  );
}

/** Copies the CA's own key identifier, because an external CA may have derived it by another method. */
export async function authorityKeyIdentifier(
  authority: x509.X509Certificate,
): Promise<x509.AuthorityKeyIdentifierExtension> {
  const own = authority.getExtension(x509.SubjectKeyIdentifierExtension);
  return own === null
    ? await x509.AuthorityKeyIdentifierExtension.create(authority.publicKey, false, webcrypto)
    : new x509.AuthorityKeyIdentifierExtension(own.keyId, false);
}

/** Refuses a certificate that would outlive its CA, because it would look valid and still be rejected. */
function endOfValidity(
  authority: x509.X509Certificate,
  request: Pick<LeafContents, "days" | "nowMs">,
): Date {
  const notAfter = new Date(request.nowMs + checkDays(request.days) * DAY_MS);
  if (notAfter.getTime() <= authority.notAfter.getTime()) {
    return notAfter;
  }
  const daysLeft = Math.floor((authority.notAfter.getTime() - request.nowMs) / DAY_MS);
  if (daysLeft < 1) {
    throw new CertificateError(
      "badAuthority",
      `The CA expires on ${authority.notAfter.toISOString()}: create a new one first.`,
    );
  }
  throw new CertificateError(
    "badArgument",
    `A validity of ${request.days} days would outlast the CA (valid until ` +
      `${authority.notAfter.toISOString()}): request ${daysLeft} days or less.`,
  );
}
