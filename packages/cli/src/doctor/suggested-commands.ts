/** Adds the user's connection options to suggested commands, so that they reach the examined cluster. */
import { resolveFlags, type ConnectionFlags } from "../connection/connection-options.ts";
import { shellWord } from "../terminal/typed-command.ts";

/** The `ferrite` commands that connect to a cluster. The others work on local files. */
const ASKS_CLUSTER = /^ferrite (status|member|shard|user|doctor --security)\b/;
const OPTIONS = {
  port: "--port",
  unixsocket: "--unixsocket",
  user: "--user",
  loginPasswordFile: "--login-password-file",
  cacert: "--cacert",
  cert: "--cert",
  key: "--key",
  keyPassphraseFile: "--key-passphrase-file",
  sni: "--sni",
} as const;

/** The connection options as they were given, without the defaults. */
function connectionOptions(flags: ConnectionFlags): string {
  const named = Object.entries(OPTIONS).flatMap(([name, option]) => {
    const value = flags[name as keyof typeof OPTIONS];
    // Standard input cannot be read a second time.
    return value === undefined || value === "-" ? [] : [`${option} ${shellWord(String(value))}`];
  });
  return [
    ...(flags.host === "127.0.0.1" ? [] : [`--host ${shellWord(flags.host)}`]),
    ...named,
    ...(flags.tls === true ? ["--tls"] : []),
    ...(flags.insecure === true ? ["--insecure"] : []),
  ].join(" ");
}

/** `redis-cli` with the equivalent options. */
function redisCli(flags: ConnectionFlags): string {
  const { host, port, unixsocket, tls, cacert, cert, key } = resolveFlags(flags);
  const where = unixsocket === undefined ? ["-h", host, "-p", String(port)] : ["-s", unixsocket];
  const files = Object.entries({ cacert, cert, key }).flatMap(([name, file]) =>
    file === undefined ? [] : [`--${name}`, file],
  );
  return ["redis-cli", ...where, ...(tls ? ["--tls"] : []), ...files].map(shellWord).join(" ");
}

/** Inserts the options before the comment in a line like `ferrite member add node4   # then start node4`. */
export function withConnectionOptions(line: string, flags: ConnectionFlags): string {
  const way = connectionOptions(flags);
  if (way === "") return line;
  const [command = "", ...notes] = line.split("   #");
  const parts = command
    .split(" && ")
    .map((part) => (ASKS_CLUSTER.test(part) ? `${part} ${way}` : part))
    // Only `ferrite.*` commands get the address, because the `config` commands are meant for other nodes.
    .map((part) => part.replace(/^redis-cli(?= ferrite\.)/, redisCli(flags)));
  // A comment may end with a command, which needs the options too.
  const reported = notes.map((note) =>
    note.replace(/(?<=: )ferrite (?:status|member|user)\b.*$/, (last) => `${last} ${way}`),
  );
  return [parts.join(" && "), ...reported].join("   #");
}
