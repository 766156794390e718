/** Error messages for a file with the wrong contents: what it holds, and the command that converts it. */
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

/** `found` is the label of the first block, or null if the file has none. */
export function fileAdvice(file: RawFile, wanted: WantedContents, found: string | null): string {
  const name = nameOf(file);
  const noun = NOUNS[wanted];
  if (found === null) {
    return file.bytes.includes(PEM_IN_BASE64)
      ? `${name} is base64-encoded PEM, as kubectl shows a secret: base64 -d ` +
          `${shellWord(file.path)} > node.pem`
      : `${name} holds no ${noun} in PEM form.`;
  }
  if (found === "PKCS12") {
    // Files from Windows Server before 2022 need `-legacy` with OpenSSL 3.
    return `${name} is a PKCS#12 file (.p12, .pfx): turn it into PEM with openssl pkcs12 -in ${shellWord(file.path)} ${PKCS12_PARTS[wanted]} -out node.pem (older ones need -legacy).`;
  }
  const advice = adviceOn(found, file, wanted);
  return `${name} holds no ${noun} (it holds: ${found.toLowerCase()})${advice === "" ? "" : `: ${advice}`}.`;
}

/** Advice for a file that is not valid DER but begins like a key store or like DER. Null for any other file. */
export function containerAdvice(file: RawFile, wanted: WantedContents): string | null {
  const start = file.bytes.toString("hex", 0, 8);
  if (/^(?:feedfeed|cececece)/.test(start)) {
    return `${nameOf(file)} is a Java key store (${start.startsWith("fe") ? "JKS" : "JCEKS"}): take the PEM out of it: keytool -importkeystore -srckeystore ${shellWord(file.path)} -destkeystore node.p12 -deststoretype pkcs12, then openssl pkcs12 -in node.p12 ${PKCS12_PARTS[wanted]} -out node.pem.`;
  }
  // A SEQUENCE that begins with the version 3: the PFX of RFC 7292, which may be in BER.
  if (/^30(?:80|82.{4}|83.{6})020103/.test(start)) return fileAdvice(file, wanted, "PKCS12");
  return /^308[0-3]/.test(start)
    ? `${nameOf(file)} is in DER form and truncated or corrupt: copy it again, as a binary file.`
    : null;
}

function adviceOn(label: string, { path, bytes }: RawFile, wanted: WantedContents): string {
  const form = bytes.includes("-----BEGIN ") ? "" : "-inform der ";
  if (["PKCS7", "PKCS #7 SIGNED DATA", "CMS"].includes(label)) {
    return wanted === "key"
      ? "the key is in the file that was created before the certificate was requested"
      : `take the certificates out of it with openssl pkcs7 ${form}-in ${shellWord(path)} -print_certs -out node.pem`;
  }
  if (label === "CERTIFICATE REQUEST" || label === "NEW CERTIFICATE REQUEST") {
    return wanted === "key"
      ? "the key was made together with it, in another file"
      : "that is a certificate signing request; use the certificate that the CA issued for it";
  }
  const isPublic = label === "CERTIFICATE" || label === "PUBLIC KEY";
  const isSwapped = isPublic
    ? wanted === "key"
    : label.endsWith("PRIVATE KEY") && wanted !== "list";
  return isSwapped ? "are certificate and key swapped?" : "";
}

/** Quotes a path, so that the suggested command can be pasted. */
function shellWord(path: string): string {
  return /^[\w./:@+-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`;
}
