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
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { givenOnce, readOrRemember, readPasswordFile } from "./password-file.ts";

export type TlsContext = Pick<
  SecureContextOptions,
  "ca" | "cert" | "key" | "allowPartialTrustChain"
>;

/** `authorities` is the name of the CA option in errors. @throws CliError badArgument */
export async function readContext(
  world: World,
  files: Partial<Record<"cacert" | "cert" | "key" | "keyPassphraseFile", string | undefined>>,
  authorities = "--cacert",
): Promise<TlsContext> {
  const { cacert, cert, key, keyPassphraseFile } = files;
  const read = <T>(
    setting: string,
    path: string,
    how: (file: NamedFile) => Promise<T>,
  ): Promise<T> =>
    readOrRemember(world, { setting, path }, () => how({ setting, path, acceptsPipe: true }));
  try {
    const trust =
      cacert === undefined
        ? {}
        : {
            ca: [...(await read(authorities, cacert, readAuthorityFile))],
            // Trust the given CA even if it is an intermediate one.
            allowPartialTrustChain: true,
          };
    if (cert === undefined || key === undefined) return trust;
    const own = {
      cert: await read("--cert", cert, readCertificateFile),
      key: await read("--key", key, (file) =>
        readKeyFile(file, () => passphraseOf(world, key, keyPassphraseFile)),
      ),
    };
    if (new X509Certificate(own.cert).checkPrivateKey(createPrivateKey(own.key)))
      return { ...own, ...trust };
    throw new CliError("badArgument", `--key ${key} is not the key of --cert ${cert}`);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new CliError("badArgument", error.message.replace(/\.$/, ""), { cause: error });
  }
}

async function passphraseOf(
  world: World,
  key: string,
  file: string | undefined,
): Promise<Passphrase> {
  if (file !== undefined) {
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
  throw new CliError(
    "badArgument",
    `--key ${key} is encrypted: supply its passphrase with --key-passphrase-file`,
  );
}
