/** The TLS options of connections to a node, named as in `redis-cli`. */
import type { Command } from "commander";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import type { TlsContext } from "./tls-context.ts";

export interface TlsFlags {
  readonly tls?: boolean | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly keyPassphraseFile?: string | undefined;
  readonly insecure?: boolean | undefined;
  readonly sni?: string | undefined;
}

/** The TLS flags with their files loaded. */
export interface TlsSettings {
  readonly context: TlsContext;
  /** Whether the node's certificate is checked. */
  readonly verify: boolean;
  /** The name that the node's certificate must cover instead of the host, or null. */
  readonly serverName: string | null;
}

const NOTES = `
Any TLS option implies --tls. The node's certificate must be signed by --cacert (by default, a public CA) and must cover
the host or the --sni name. Use --cert and --key to present a client certificate. If the node maps that certificate to
a user, no password is needed.`;

export function withTls(command: Command): Command {
  return command
    .option("--tls", "connect with TLS; --port is then the node's tls-port")
    .option("--cacert <file>", "the CA certificate that signed the node certificates")
    .option("--cert <file>", "the client certificate")
    .option("--key <file>", "the private key of the client certificate")
    .option(
      "--key-passphrase-file <file>",
      "file with the passphrase of that key; - is standard input",
    )
    .option("--sni <name>", "the name in the node's certificate, if different from --host")
    .option("--insecure", "do not check the node's certificate")
    .addHelpText("after", NOTES);
}

/** Whether any flag implies TLS. */
export function wantsTls(flags: TlsFlags): boolean {
  const { tls, cacert, cert, key, keyPassphraseFile, insecure, sni } = flags;
  const given = [cacert, cert, key, keyPassphraseFile, sni].some((value) => value !== undefined);
  return tls === true || insecure === true || given;
}

/** Returns null without TLS. @throws CliError badArgument for unreadable or mismatched files */
export async function readTls(world: World, flags: TlsFlags): Promise<TlsSettings | null> {
  if (!wantsTls(flags)) return null;
  const { cacert, cert, key, keyPassphraseFile, insecure = false, sni } = flags;
  if ((cert === undefined) !== (key === undefined)) {
    throw new CliError("badArgument", "--cert and --key must be used together");
  }
  if (keyPassphraseFile !== undefined && key === undefined) {
    throw new CliError("badArgument", "--key-passphrase-file needs --key");
  }
  if (insecure && cacert !== undefined) {
    throw new CliError(
      "badArgument",
      "--insecure disables verification and cannot be combined with --cacert",
    );
  }
  if (insecure) warnInsecure(world);
  const { readContext } = await import("./tls-context.ts");
  return {
    context: await readContext(world, { cacert, cert, key, keyPassphraseFile }),
    verify: !insecure,
    serverName: sni ?? null,
  };
}

const warned = new WeakSet<World["environment"]>();

/** Warns once per run, however many nodes are contacted. */
function warnInsecure(world: World): void {
  if (warned.has(world.environment)) return;
  warned.add(world.environment);
  world.complain(
    "ferrite: WARNING: --insecure: the server is not verified; an impostor could read the " +
      "password and all data",
  );
}
