/** Error messages for a file with the wrong contents: what it holds, and the command that converts it. */
import type { FileKind } from "../files/index.ts";
import { nameOf, type RawFile } from "./read-files.ts";

export type WantedContents = "certificate" | "authority" | "key" | "list" | "anything";

const NOUNS: Readonly<Record<WantedContents, string>> = {
  certificate: "certificate",
  authority: "certificate",
  key: "private key",
  list: "revocation list",
  anything: "certificate, key or revocation list",
};

/** "-----BEGIN " */
const PEM_IN_BASE64 = "LS0tLS1CRUdJTi";

/** The `openssl pkcs12` options that extract each part. */
const PKCS12_PARTS: Readonly<Record<WantedContents, string>> = {
  certificate: "-nokeys",
  authority: "-cacerts -nokeys",
  key: "-nocerts -nodes",
  list: "-nokeys",
  anything: "-nodes",
};

/** `found` is the label of the first block, the kind of a file without blocks, or null if neither is known. */
export function fileAdvice(
  file: RawFile,
  wanted: WantedContents,
  found: string | FileKind | null,
): string {
  const name = nameOf(file);
  const noun = NOUNS[wanted];
  if (found === null) {
    return file.bytes.includes(PEM_IN_BASE64)
      ? `${name} is base64-encoded PEM, as kubectl shows a secret: base64 -d ` +
          `${shellWord(file.path)} > node.pem`
      : `${name} holds no ${noun} in PEM form.`;
  }
  if (typeof found === "string") {
    if (found === "PKCS12")
      return `${name} is a PKCS#12 file (.p12, .pfx): ${pkcs12(file, wanted)}.`;
    const advice = adviceOn(found, file, wanted);
    return `${name} holds no ${noun} (it holds: ${found.toLowerCase()})${advice === "" ? "" : `: ${advice}`}.`;
  }
  switch (found.id) {
    case "pkcs12":
      return `${name} is ${found.name}: ${pkcs12(file, wanted)}.`;
    case "javaKeyStore":
      return `${name} is ${found.name}: take the PEM out of it: keytool -importkeystore -srckeystore ${shellWord(file.path)} -destkeystore node.p12 -deststoretype pkcs12, then openssl pkcs12 -in node.p12 ${PKCS12_PARTS[wanted]} -out node.pem.`;
    case "der":
      return `${name} is in DER form and truncated or corrupt: copy it again, as a binary file.`;
    default:
      return `${name} is ${found.name}, not PEM: name the file with the ${noun} itself.`;
  }
}

/** Files from Windows Server before 2022 need `-legacy` with OpenSSL 3. */
function pkcs12({ path }: RawFile, wanted: WantedContents): string {
  return `turn it into PEM with openssl pkcs12 -in ${shellWord(path)} ${PKCS12_PARTS[wanted]} -out node.pem (older ones need -legacy)`;
}

function adviceOn(label: string, { path, bytes }: RawFile, wanted: WantedContents): string {
  const form = bytes.includes("-----BEGIN ") ? "" : "-inform der ";
  switch (label) {
    case "PKCS7":
    case "PKCS #7 SIGNED DATA":
    case "CMS":
      return wanted === "key"
        ? "the key is in the file that was created before the certificate was requested"
        : `take the certificates out of it with openssl pkcs7 ${form}-in ${shellWord(path)} -print_certs -out node.pem`;
    case "CERTIFICATE REQUEST":
    case "NEW CERTIFICATE REQUEST":
      return wanted === "key"
        ? "the key was made together with it, in another file"
        : "that is a certificate signing request; use the certificate that the CA issued for it";
    case "CERTIFICATE":
    case "PUBLIC KEY":
      return wanted === "key" ? "are certificate and key swapped?" : "";
    default:
      return label.endsWith("PRIVATE KEY") && wanted !== "list"
        ? "are certificate and key swapped?"
        : "";
  }
}

/** Quotes a path, so that the suggested command can be pasted. */
function shellWord(path: string): string {
  return /^[\w./:@+-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`;
}
