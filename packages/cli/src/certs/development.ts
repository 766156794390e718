/**
 * Certificates for a development cluster on one machine. They are created on the first run and reused, and are
 * validated like any others.
 */
import { X509Certificate, createPrivateKey } from "node:crypto";
import { DAY_MS, createAuthority, fingerprintOf } from "./authority.ts";
import { newLayout, type CertificatePair, type CertificatePaths } from "./directory-layout.ts";
import { readIfThere, writePair, forgetPreviousAuthority } from "./certificate-files.ts";
import { NODE_DAYS_DEFAULT, issueClientCertificate, issueNodeCertificate } from "./issue.ts";
import { storeIssued, type CertificateUse } from "./certificate-index.ts";

/** A development certificate with fewer days left is reissued at the next start. */
export const RENEW_BEFORE_DAYS = 7;
/** The names that a node's certificate must cover besides the node name. */
const LOOPBACK_HOSTS = ["localhost"];
const LOOPBACK_ADDRESSES = ["127.0.0.1", "::1"];
const SERVER_AND_CLIENT = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"];

export interface PeerCertificateFiles extends CertificatePaths {
  readonly caFile: string;
}

export interface DevelopmentOptions {
  readonly directory: string;
  readonly nodeNames: readonly string[];
  /** Unix ms; default the current time. */
  readonly nowMs?: number;
}

/**
 * Ensures that `directory` has a CA and a certificate for each node. It reissues certificates that are missing, expire
 * soon or lack a name, and keeps valid ones, so it is cheap to call at every start.
 * @returns the files of each node, by name
 * @throws CertificateError fileSystem, badAuthority, badIndex
 */
export async function ensureDevelopmentCertificates(
  options: DevelopmentOptions,
): Promise<ReadonlyMap<string, PeerCertificateFiles>> {
  const issuer = await openIssuer(options);
  const files = new Map<string, PeerCertificateFiles>();
  for (const name of options.nodeNames) files.set(name, await ensure(issuer, "node", name));
  return files;
}

/** Like `ensureDevelopmentCertificates`, for a client certificate. */
export async function ensureDevelopmentClient(
  options: Omit<DevelopmentOptions, "nodeNames"> & { readonly name: string },
): Promise<PeerCertificateFiles> {
  return await ensure(await openIssuer(options), "client", options.name);
}

async function openIssuer(options: Omit<DevelopmentOptions, "nodeNames">) {
  const nowMs = options.nowMs ?? Date.now();
  const layout = newLayout(options.directory, "flat");
  const kept = await goodPair(layout.authority, nowMs, NODE_DAYS_DEFAULT + RENEW_BEFORE_DAYS);
  if (kept !== null) return { layout, authority: kept, nowMs };
  const authority = await createAuthority({ nowMs });
  await forgetPreviousAuthority(layout);
  await writePair(layout.authority, authority, { force: true });
  return { layout, authority, nowMs };
}

async function ensure(
  { layout, authority, nowMs }: Awaited<ReturnType<typeof openIssuer>>,
  use: CertificateUse,
  name: string,
): Promise<PeerCertificateFiles> {
  const files = { ...layout[use](name), caFile: layout.authority.certFile };
  const kept = await goodPair(files, nowMs, RENEW_BEFORE_DAYS);
  if (kept !== null) {
    const certificate = new X509Certificate(kept.certificatePem);
    const fits =
      use === "node" ? coversNode(certificate, name) : certificate.subject === `CN=${name}`;
    if (fits && certificate.verify(new X509Certificate(authority.certificatePem).publicKey))
      return files;
  }
  const issue = use === "node" ? issueNodeCertificate : issueClientCertificate;
  const pair = await issue(authority, { name, nowMs });
  await storeIssued(
    { layout, fingerprint: fingerprintOf(authority.certificatePem) },
    { use, name, pair },
  );
  return files;
}

/** Whether peers and local clients would accept the certificate for this node. */
function coversNode(certificate: X509Certificate, name: string): boolean {
  const exact = { subject: "never", wildcards: false } as const;
  const uses = certificate.keyUsage as readonly string[] | undefined;
  return (
    [name, ...LOOPBACK_HOSTS].every((host) => certificate.checkHost(host, exact) !== undefined) &&
    LOOPBACK_ADDRESSES.every((address) => certificate.checkIP(address) !== undefined) &&
    SERVER_AND_CLIENT.every((use) => uses?.includes(use) === true)
  );
}

/** Returns null if a file is missing or corrupt, the key does not match, or fewer than `daysMin` days are left. */
async function goodPair(
  paths: CertificatePaths,
  nowMs: number,
  daysMin: number,
): Promise<CertificatePair | null> {
  const certificatePem = (await readIfThere(paths.certFile))?.toString("utf8");
  const privateKeyPem = (await readIfThere(paths.keyFile))?.toString("utf8");
  if (certificatePem === undefined || privateKeyPem === undefined) return null;
  try {
    const certificate = new X509Certificate(certificatePem);
    const fits = certificate.checkPrivateKey(createPrivateKey(privateKeyPem));
    const lasts = certificate.validToDate.getTime() - nowMs >= daysMin * DAY_MS;
    return fits && lasts ? { certificatePem, privateKeyPem } : null;
  } catch {
    // The file is truncated or not PEM. The caller issues a new pair.
    return null;
  }
}
