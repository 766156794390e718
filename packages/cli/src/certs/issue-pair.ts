/**
 * Issues a certificate and key, and writes their files. The index is updated first, so that every certificate on disk
 * can be revoked by name.
 */
import { resolve } from "node:path";
import type { World } from "../world.ts";
import type { CertificatePair } from "./authority.ts";
import { refuseExisting, writePair } from "./certificate-files.ts";
import { newKeyPassphrase, signingAuthority, type IssueFlags } from "./certs-options.ts";
import { layoutOf } from "./directory-layout.ts";
import { recordIssued, type IssuedPair } from "./issued.ts";
import { encryptKey } from "./private-key.ts";
import type { PeerCertificateFiles } from "./development.ts";

/** @throws CertificateError */
export async function issuePair(
  world: World,
  flags: IssueFlags,
  { use, name }: Pick<IssuedPair, "use" | "name">,
  issue: (authority: CertificatePair) => Promise<CertificatePair>,
): Promise<PeerCertificateFiles> {
  const paths = layoutOf(resolve(world.workingDirectory, flags.out))[use](name);
  if (!flags.force) await refuseExisting(paths);
  const authority = await signingAuthority(world, flags);
  const passphrase = await newKeyPassphrase(world, flags.keyPassphraseFile);
  const { certificatePem, privateKeyPem } = await issue(authority.pair);
  await recordIssued(authority, { certificatePem, use, name });
  const pair = { certificatePem, privateKeyPem: encryptKey(privateKeyPem, passphrase) };
  await writePair(paths, pair, { force: flags.force });
  return { ...paths, caFile: authority.layout.authority.certFile };
}
