/** `ferrite certs show`: prints the contents of certificate files. */
import { readdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Command } from "commander";
import type { World } from "../world.ts";
import { readPem, failsAs } from "./certificate-files.ts";
import { shown, outputOption } from "./certs-options.ts";
import { describeFile, type FileDescription } from "./describe-files.ts";
import { CertificateError } from "./errors.ts";
import { descriptionLines } from "./render-descriptions.ts";
import { nullIfMissing } from "../errors.ts";

const NOTES = `
For a directory, this shows every file whose name indicates a certificate, key or revocation list. Private key material
is never printed.

Examples:
  $ ferrite certs show certs/node-1.crt
  $ ferrite certs show certs -o json | jq '.[] | select(.daysLeft < 30) | .file'`;

const ENDINGS = /\.(crt|cer|pem|key|crl)$/;
/** The limit on files per directory. */
const FILES_MAX = 1000;

export function showCommand(world: World, finish: (code: number) => void): Command {
  return new Command("show")
    .description("show the contents of certificates, keys and revocation lists")
    .argument("<files...>", "files or directories")
    .addOption(outputOption())
    .addHelpText("after", NOTES)
    .action(async (paths: readonly string[], flags: { readonly output: "text" | "json" }) => {
      const found: FileDescription[] = [];
      const problems: string[] = [];
      for (const path of paths) {
        for (const file of await expand(resolve(world.workingDirectory, path))) {
          try {
            found.push(...describeFile(await readPem(file), shown(world, file), Date.now()));
          } catch (error) {
            if (!(error instanceof CertificateError)) throw error;
            problems.push(error.message);
          }
        }
      }
      const lines = found.flatMap((each) => ["", ...descriptionLines(each, world.style)]).slice(1);
      if (flags.output === "json") world.print(JSON.stringify(found, null, 2));
      else for (const line of lines) world.print(line);
      for (const problem of problems) world.complain(`ferrite: ${problem}`);
      finish(problems.length > 0 ? 1 : 0);
    });
}

/** Expands a directory to the files with a known extension in it and in its direct subdirectories. */
async function expand(path: string): Promise<readonly string[]> {
  const info = await stat(path)
    .catch(nullIfMissing)
    .catch(failsAs(`${path} cannot be read`));
  if (info?.isDirectory() !== true) return [path];
  const names = await readdir(path, { recursive: true }).catch(failsAs(`${path} cannot be read`));
  const files = names.filter((name) => ENDINGS.test(name) && name.split(/[/\\]/).length <= 2);
  if (files.length === 0) {
    throw new CertificateError(
      "notFound",
      `${path} contains no certificates, keys or revocation lists.`,
    );
  }
  if (files.length > FILES_MAX) {
    throw new CertificateError(
      "badArgument",
      `${path} contains more than ${FILES_MAX} files: specify the files to show.`,
    );
  }
  return files.toSorted().map((name) => join(path, name));
}
