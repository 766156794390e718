/** Finds a certificate by its file name, or by the name of its node or client. */
import { resolve } from "node:path";
import { isFolder, isThere } from "@ferrite/node/text-files";
import * as x509 from "./x509.ts";
import type { World } from "../world.ts";
import { readPem } from "./certificate-files.ts";
import { shown } from "./certs-options.ts";
import { keyFileOf, withoutClientPrefix, type DirectoryLayout } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";

/**
 * Whether the target looks like a path or is an existing file. A folder does not count, because it may be named after
 * its node.
 */
export function looksLikeFile(world: World, target: string): boolean {
  if (/[/\\]|\.(crt|pem|cer|old)$/.test(target)) return true;
  const path = resolve(world.workingDirectory, target);
  return isThere(path) && !isFolder(path);
}

/** @throws CertificateError notFound, or badArgument if both a node and a client have the name */
export function certificateFile(world: World, layout: DirectoryLayout, target: string): string {
  if (looksLikeFile(world, target)) return resolve(world.workingDirectory, target);
  const name = withoutClientPrefix(target);
  const node = layout.node(target).certFile;
  const client = layout.client(name).certFile;
  const found = [...new Set([node, client])].filter((file) => isThere(file));
  const [first, second] = found;
  if (first === undefined) {
    const [one, other] = [node, client].map((file) => shown(world, file));
    throw new CertificateError(
      "notFound",
      `There is no certificate for "${target}": neither ${one} nor ${other} exists. Name its ` +
        "file, or set the directory with --out.",
    );
  }
  if (second === undefined) return first;
  throw new CertificateError(
    "badArgument",
    `"${target}" is both a node and a client: name the file, ${shown(world, first)} or ` +
      `${shown(world, second)}.`,
  );
}

/** The given key file, or the one derived from the certificate's file name. @throws CertificateError badArgument */
export function keyFileFor(world: World, certFile: string, given: string | undefined): string {
  const file = given === undefined ? keyFileOf(certFile) : resolve(world.workingDirectory, given);
  if (file !== null) return file;
  throw new CertificateError(
    "badArgument",
    `The key file for ${shown(world, certFile)} cannot be derived from its name: specify it ` +
      "with --key.",
  );
}

/** Reads the first certificate of a file, which is the leaf. @throws CertificateError notFound, badCertificate */
export async function readCertificate(
  world: World,
  certFile: string,
): Promise<x509.X509Certificate> {
  const pem = await readPem(certFile);
  try {
    const [first] = x509.PemConverter.decodeWithHeaders(pem).filter(
      ({ type }) => type === "CERTIFICATE",
    );
    return new x509.X509Certificate(first.rawData);
  } catch (cause) {
    throw new CertificateError(
      "badCertificate",
      `${shown(world, certFile)} does not contain a certificate.`,
      { cause },
    );
  }
}
