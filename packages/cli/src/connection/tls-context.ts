/** Reads the files of `--cacert`, `--cert` and `--key`. Errors name the option and the path. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import {
  CertificateError,
  readAuthorityFile,
  readCertificateFile,
  readKeyFile,
  type NamedFile,
  type Passphrase,
} from "@ferrite/node/certificates";
import type { World } from "../world.ts";
import { givenOnce, readOrRemember, readPasswordFile } from "./password-file.ts";
import { badArgument } from "../errors.ts";

export type TlsContext = Pick<
  SecureContextOptions,
  "ca" | "cert" | "key" | "allowPartialTrustChain"
>;

/** `authorities` is the name of the CA option in errors. @throws CliError badArgument */
export async function readContext(
  world: World,
  files: Partial<
    Record<"cacert" | "cert" | "key" | "keyPassphraseFile", string | null | undefined>
  >,
  authorities = "--cacert",
): Promise<TlsContext> {
  const { cacert = null, cert = null, key = null, keyPassphraseFile = null } = files;
  const read = <T>(
    setting: string,
    path: string,
    how: (file: NamedFile) => Promise<T>,
  ): Promise<T> =>
    readOrRemember(world, { setting, path }, () => how({ setting, path, acceptsPipe: true }));
  try {
    const trust =
      cacert === null
        ? {}
        : {
            ca: [...(await read(authorities, cacert, readAuthorityFile))],
            // Trust the given CA even if it is an intermediate one.
            allowPartialTrustChain: true,
          };
    if (cert === null || key === null) return trust;
    const own = {
      cert: await read("--cert", cert, readCertificateFile),
      key: await read("--key", key, (file) =>
        readKeyFile(file, () => passphraseOf(world, key, keyPassphraseFile)),
      ),
    };
    if (new X509Certificate(own.cert).checkPrivateKey(createPrivateKey(own.key)))
      return { ...own, ...trust };
    throw badArgument(`--key ${key} is not the key of --cert ${cert}`);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw badArgument(error.message.replace(/\.$/, ""), { cause: error });
  }
}

/** Like `readContext`, for files that are named as in a node's settings. */
export function readNodeContext(
  world: World,
  files: Record<"certFile" | "keyFile", string> &
    Record<"caFile" | "keyPassphraseFile", string | null>,
  authorities: string,
): Promise<TlsContext> {
  const { certFile: cert, keyFile: key, caFile: cacert, keyPassphraseFile } = files;
  return readContext(world, { cert, key, cacert, keyPassphraseFile }, authorities);
}

async function passphraseOf(world: World, key: string, file: string | null): Promise<Passphrase> {
  if (file !== null) {
    const name = `the passphrase in --key-passphrase-file ${file}`;
    const named = { setting: `the passphrase of ${key}`, path: file };
    return {
      secret: await readOrRemember(world, named, () => readPasswordFile(world, file)),
      name,
    };
  }
  if (world.input.isTerminal) {
    const prompt = `Passphrase of ${key}: `;
    const text = await givenOnce(world, prompt, () => world.input.readHidden(prompt));
    return { secret: { text, doubt: null }, name: "that passphrase" };
  }
  throw badArgument(`--key ${key} is encrypted: supply its passphrase with --key-passphrase-file`);
}
