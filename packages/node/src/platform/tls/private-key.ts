/** Reads a private key: PKCS #8, PKCS #1 or SEC 1, in PEM or DER, encrypted or not. */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { readSecret, TextFileError, type Secret } from "../files/index.ts";
import { certificateError } from "./errors.ts";
import { blocksOf, pemText, type PemBlock } from "./pem.ts";
import { nameOf, sentenceOf, type RawFile } from "./read-files.ts";

export interface Passphrase {
  readonly secret: Secret;
  /** The source, for errors: "the passphrase in tls-key-passphrase-file /run/secret". */
  readonly name: string;
}

/**
 * Returns the first key in the file that satisfies `isWanted`, or else the first key. `passphrase` is needed if
 * `hasEncryptedKey` is true. @throws CertificateError malformedKey, passphraseMissing, passphraseWrong, whose message
 * and cause never contain the key or passphrase
 */
export function openPrivateKey(
  file: RawFile,
  passphrase: Passphrase | null,
  isWanted: (key: KeyObject) => boolean = () => true,
): KeyObject {
  const blocks = keysIn(file);
  const open = (block: PemBlock): KeyObject =>
    isEncrypted(block) ? decrypt(file, block, passphrase) : parse(file, block);
  const first = open(blocks[0]);
  if (blocks.length === 1 || isWanted(first)) return first;
  return blocks.slice(1).map(open).find(isWanted) ?? first;
}

/** Whether a passphrase is needed. @throws CertificateError malformedKey */
export function hasEncryptedKey(file: RawFile): boolean {
  return keysIn(file).some(isEncrypted);
}

function keysIn(file: RawFile): readonly PemBlock[] {
  const isKey = (label: string): boolean => label.endsWith("PRIVATE KEY");
  return blocksOf(file, "key", isKey).filter(({ label }) => isKey(label));
}

function isEncrypted({ label, headers }: PemBlock): boolean {
  return (
    label === "ENCRYPTED PRIVATE KEY" ||
    headers.some((header) => /^Proc-Type:.*ENCRYPTED/.test(header))
  );
}

/**
 * Takes the file's first line, like OpenSSL's `-passin file:`, and wipes its bytes. @throws CertificateError
 * passphraseWrong
 */
export function passphraseIn(file: RawFile): Passphrase {
  try {
    const secret = readSecret(file.bytes, nameOf(file), "first");
    return { secret, name: `the passphrase in ${nameOf(file)}` };
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw certificateError("passphraseWrong", sentenceOf(error));
  }
}

function parse(file: RawFile, block: PemBlock): KeyObject {
  try {
    return createPrivateKey(pemText(block));
  } catch {
    const text =
      block.label === "OPENSSH PRIVATE KEY"
        ? `${nameOf(file)} is a key of OpenSSH; write a copy of it in PEM: ssh-keygen -p -m PKCS8 -f ${file.path}`
        : `${nameOf(file)} is corrupt, or a kind of key that is not known here`;
    throw certificateError("malformedKey", `${text}.`);
  }
}

function decrypt(file: RawFile, block: PemBlock, passphrase: Passphrase | null): KeyObject {
  if (passphrase === null) {
    throw certificateError(
      "passphraseMissing",
      `${nameOf(file)} is encrypted: it needs a passphrase.`,
    );
  }
  const { secret, name } = passphrase;
  try {
    return createPrivateKey({ key: pemText(block), passphrase: secret.text });
  } catch {
    const { doubt } = secret;
    const hint = doubt === null ? "" : `, which ${doubt.reason}: ${doubt.fix}`;
    const text = `${nameOf(file)} cannot be opened with ${name}${hint}.`;
    throw certificateError("passphraseWrong", text);
  }
}
