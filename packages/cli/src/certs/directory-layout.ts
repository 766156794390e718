/**
 * The file names in a certificate directory. Every command supports both layouts:
 *
 *   flat (init, node, client)              folders (gen)
 *     ca.crt  ca.key                         ca.pem  ca-key.pem
 *     node-1.crt  node-1.key                 node-1/cert.pem  node-1/key.pem
 *     client-app.crt  client-app.key         client-app/cert.pem  client-app/key.pem
 *
 *   both: ca.crl (revocation list), ca-index.json (issued certificates)
 */
import { basename, dirname, extname, join } from "node:path";
import { isThere } from "@ferrite/node/text-files";
import { CertificateError } from "./errors.ts";

/** A certificate and its private key (PKCS 8), both as PEM text. */
export interface CertificatePair {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

/** The files of one certificate and its key. */
export interface CertificatePaths {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface DirectoryLayout {
  readonly directory: string;
  readonly authority: CertificatePaths;
  /** Revocation list, PEM. */
  readonly crlFile: string;
  readonly indexFile: string;
  node(name: string): CertificatePaths;
  client(name: string): CertificatePaths;
}

export type LayoutForm = "flat" | "folders";

const CLIENT_PREFIX = "client-";

/** Detects the layout of a directory. A new directory is flat. */
export function layoutOf(directory: string): DirectoryLayout {
  return newLayout(directory, isThere(join(directory, "ca.pem")) ? "folders" : "flat");
}

export function newLayout(directory: string, form: LayoutForm): DirectoryLayout {
  const pair = (stem: string): CertificatePaths =>
    form === "flat"
      ? { certFile: join(directory, `${stem}.crt`), keyFile: join(directory, `${stem}.key`) }
      : { certFile: join(directory, stem, "cert.pem"), keyFile: join(directory, stem, "key.pem") };
  return {
    directory,
    authority:
      form === "flat"
        ? pair("ca")
        : { certFile: join(directory, "ca.pem"), keyFile: join(directory, "ca-key.pem") },
    crlFile: join(directory, "ca.crl"),
    indexFile: join(directory, "ca-index.json"),
    node: pair,
    client: (name) => pair(`${CLIENT_PREFIX}${name}`),
  };
}

/**
 * Derives the key file from a certificate's file name: `x.key` for `x.crt` (as in Kubernetes' `tls.crt`), and `key.pem`
 * for `cert.pem`. Returns null for other names.
 */
export function keyFileOf(certFile: string): string | null {
  const folder = dirname(certFile);
  const name = basename(certFile);
  if (name === "cert.pem") return join(folder, "key.pem");
  const ending = extname(name);
  return ending === ".crt" || ending === ".cer"
    ? join(folder, `${name.slice(0, -ending.length)}.key`)
    : null;
}

/**
 * Rejects node names whose files would collide with those of the CA or a client.
 * @throws CertificateError badArgument
 */
export function refuseReservedName(name: string): void {
  if (name !== "ca" && !name.startsWith(CLIENT_PREFIX)) return;
  throw new CertificateError(
    "badArgument",
    `A node cannot be named "${name}": "ca" and "client-..." are reserved for other files in ` +
      "the directory.",
  );
}

/** A client can be named with or without the prefix of its files. */
export function withoutClientPrefix(name: string): string {
  return name.startsWith(CLIENT_PREFIX) ? name.slice(CLIENT_PREFIX.length) : name;
}
