/** Options that several `certs` subcommands share, and the certificate that an argument names. */
import { resolve } from "node:path";
import { InvalidArgumentError, Option, type Command } from "commander";
import { shortPath } from "../terminal/paths.ts";
import { readNewPasswordFile } from "../connection/password-file.ts";
import type { World } from "../world.ts";
import { DAYS_MAX, openAuthorityIn, type OpenedAuthority } from "./authority.ts";
import { KEY_ALGORITHMS, KEY_ALGORITHM_DEFAULT, type KeyAlgorithm } from "./keys.ts";
import { CRL_DAYS_MAX, CRL_DAYS_DEFAULT } from "./revocation-list.ts";
import { isFolder, isThere } from "@ferrite/node/text-files";
import * as x509 from "./x509.ts";
import { readPem } from "./certificate-files.ts";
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

export const CERTIFICATE_DIRECTORY_DEFAULT = "certs";

export interface DirectoryFlags {
  readonly out: string;
}

export interface SigningFlags extends DirectoryFlags {
  readonly caDir?: string;
  readonly caPassphraseFile?: string;
}

export interface IssueFlags extends SigningFlags {
  readonly days: number;
  readonly force: boolean;
  readonly algorithm: KeyAlgorithm;
  readonly keyPassphraseFile?: string;
}

export function withDirectory(command: Command): Command {
  return command.option(
    "--out <directory>",
    "the certificate directory",
    CERTIFICATE_DIRECTORY_DEFAULT,
  );
}

/** Adds the options of commands that sign with the CA. */
export function withSigning(command: Command): Command {
  return withDirectory(command)
    .option("--ca-dir <directory>", "the CA's directory, if different from --out")
    .option(
      "--ca-passphrase-file <file>",
      "file with the passphrase of the CA key; - is standard input",
    );
}

/** Adds the options of commands that create a key and a certificate. */
export function withIssuing(command: Command, daysDefault: number): Command {
  return withAlgorithm(withSigning(command))
    .option("--days <days>", "validity of the certificate, in days", parseDays, daysDefault)
    .option("--key-passphrase-file <file>", "encrypt the new key with the passphrase in this file")
    .option("--force", "overwrite existing files", false);
}

export function withAlgorithm(command: Command): Command {
  return command.addOption(algorithmOption().default(KEY_ALGORITHM_DEFAULT));
}

export function algorithmOption(): Option {
  return new Option("--algorithm <kind>", "the key algorithm").choices(KEY_ALGORITHMS);
}

/** The passphrase for a new key, or null to leave it unencrypted. */
export async function newKeyPassphrase(
  world: World,
  file: string | undefined,
): Promise<string | null> {
  return file === undefined ? null : await readNewPasswordFile(world, file);
}

export function shown(world: World, path: string): string {
  return shortPath(world.workingDirectory, path);
}

/** Returns the parser of a number of days. It throws InvalidArgumentError. */
function daysUpTo(max: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`A whole number of days from 1 to ${max} is needed.`);
  };
}

export const parseDays: (text: string) => number = daysUpTo(DAYS_MAX);

/** Adds the options of commands that sign a revocation list, after their own. */
export function withListDays(command: Command): Command {
  const help = "days until the next revocation list is due";
  return command.option("--days <days>", help, daysUpTo(CRL_DAYS_MAX), CRL_DAYS_DEFAULT);
}

export function outputOption(): Option {
  return new Option("-o, --output <form>", "output format")
    .choices(["text", "json"])
    .default("text");
}

/** Opens the CA that the flags select. */
export function signingAuthority(world: World, flags: SigningFlags): Promise<OpenedAuthority> {
  const directory = resolve(world.workingDirectory, flags.caDir ?? flags.out);
  return openAuthorityIn(world, directory, flags.caPassphraseFile);
}
