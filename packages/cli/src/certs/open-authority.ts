/** Opens the CA of a directory for signing, and obtains the passphrase of an encrypted key. */
import { X509Certificate } from "node:crypto";
import { shortPath } from "../terminal/paths.ts";
import { readPasswordFile } from "../connection/password-file.ts";
import type { World } from "../world.ts";
import { openAuthority, type CertificatePair, type SigningAuthority } from "./authority.ts";
import { readPemIfThere } from "./certificate-files.ts";
import { layoutOf, type DirectoryLayout } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import { isEncrypted, openPrivateKey } from "./private-key.ts";

export interface OpenedAuthority {
  readonly layout: DirectoryLayout;
  /** Contains the decrypted key, which must never be written to disk. */
  readonly pair: CertificatePair;
  readonly signer: SigningAuthority;
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
}

/** @throws CertificateError badAuthority, badPassphrase, fileSystem; CliError for an unusable passphrase file */
export async function openAuthorityIn(
  world: World,
  directory: string,
  passphraseFile: string | undefined,
): Promise<OpenedAuthority> {
  const layout = layoutOf(directory);
  const { certFile, keyFile } = layout.authority;
  const certificatePem = await readAuthorityFile(world, certFile, directory);
  const keyPem = await readAuthorityFile(world, keyFile, directory);
  const passphrase = await passphraseOf(world, { keyFile, keyPem, passphraseFile });
  const key = openPrivateKey(keyPem, passphrase, shortPath(world.workingDirectory, keyFile));
  const privateKeyPem = key.export({ type: "pkcs8", format: "pem" });
  const pair = { certificatePem, privateKeyPem };
  const signer = await openAuthority(pair);
  return { layout, pair, signer, fingerprint: fingerprintOf(certificatePem) };
}

export function fingerprintOf(certificatePem: string): string {
  return new X509Certificate(certificatePem).fingerprint256.replaceAll(":", "").toLowerCase();
}

async function readAuthorityFile(world: World, path: string, directory: string): Promise<string> {
  const pem = await readPemIfThere(path);
  if (pem !== null) return pem;
  const [file, folder] = [path, directory].map((each) => shortPath(world.workingDirectory, each));
  throw new CertificateError(
    "badAuthority",
    `There is no ${file}. Create the CA first: ferrite certs init --out ${folder}. If the CA is ` +
      "stored elsewhere, specify its directory with --ca-dir. If its key was discarded, nothing " +
      "can be signed.",
  );
}

async function passphraseOf(
  world: World,
  authority: { keyFile: string; keyPem: string; passphraseFile: string | undefined },
): Promise<string | null> {
  const { keyPem, passphraseFile } = authority;
  const keyFile = shortPath(world.workingDirectory, authority.keyFile);
  if (!isEncrypted(keyPem)) {
    if (passphraseFile !== undefined) {
      world.complain(
        `ferrite: note: ${keyFile} is not encrypted; --ca-passphrase-file is not needed`,
      );
    }
    return null;
  }
  if (passphraseFile !== undefined) return (await readPasswordFile(world, passphraseFile)).text;
  if (world.input.isTerminal) return world.input.readHidden(`Passphrase of ${keyFile}: `);
  throw new CertificateError(
    "badPassphrase",
    `${keyFile} is encrypted, and there is no terminal to prompt for its passphrase: supply it ` +
      "with --ca-passphrase-file.",
  );
}
