/** `ferrite certs init`: creates a cluster's certificate authority. */
import { resolve } from "node:path";
import { Command } from "commander";
import type { World } from "../world.ts";
import { AUTHORITY_DAYS_DEFAULT, createAuthority } from "./authority.ts";
import {
  makeDirectory,
  refuseExisting,
  writePair,
  forgetPreviousAuthority,
} from "./certificate-files.ts";
import {
  newKeyPassphrase,
  parseDays,
  shown,
  withAlgorithm,
  withDirectory,
  type DirectoryFlags,
} from "./certs-options.ts";
import { layoutOf } from "./directory-layout.ts";
import type { KeyAlgorithm } from "./key-algorithm.ts";
import { encryptKey } from "./private-key.ts";

interface Flags extends DirectoryFlags {
  readonly days: number;
  readonly name?: string;
  readonly algorithm: KeyAlgorithm;
  readonly caPassphraseFile?: string;
  readonly force: boolean;
}

const NOTES = `
Anyone with the CA key can issue a certificate for any node or user. Keep the key off the nodes: store it on another
machine, encrypt it, or both.

Examples:
  $ ferrite certs init
  $ ferrite certs init --out /secure/ca --ca-passphrase-file ca.pass
  $ ferrite certs init --algorithm rsa-3072 --days 1825 --name "Cache CA 2027"`;

export function initCommand(world: World): Command {
  const command = withAlgorithm(withDirectory(new Command("init")))
    .description("create a certificate authority (CA) for a cluster")
    .option(
      "--days <days>",
      "validity of the CA certificate, in days",
      parseDays,
      AUTHORITY_DAYS_DEFAULT,
    )
    .option("--name <name>", "the CA's name, which should be unique")
    .option(
      "--ca-passphrase-file <file>",
      "encrypt the CA key with the passphrase in this file; - is standard input",
    )
    .option("--force", "overwrite an existing CA, which invalidates its certificates", false)
    .addHelpText("after", NOTES);
  return command.action(async (flags: Flags) => {
    const layout = layoutOf(resolve(world.workingDirectory, flags.out));
    if (!flags.force) await refuseExisting(layout.authority);
    const passphrase = await newKeyPassphrase(world, flags.caPassphraseFile);
    const pair = await createAuthority(flags);
    await makeDirectory(layout.directory);
    await forgetPreviousAuthority(layout);
    const privateKeyPem = encryptKey(pair.privateKeyPem, passphrase);
    await writePair(layout.authority, { ...pair, privateKeyPem }, { force: flags.force });
    const { certFile, keyFile } = layout.authority;
    const secrecy =
      passphrase === null ? "keep it secret" : "encrypted; store its passphrase separately";
    world.print(`CA:        ${shown(world, certFile)} (distribute it to every node and client)`);
    world.print(`CA key:    ${shown(world, keyFile)} (${secrecy}, and keep it off the nodes)`);
    world.print(`Next:      ferrite certs node NAME --host ADDRESS --out ${flags.out}`);
  });
}
