/** Lines to type that ask the cluster which was examined, and not the one that would be asked without options. */
import { resolveFlags, type ConnectionFlags } from "../connection/connection-options.ts";
import { shellWord } from "../terminal/typed-command.ts";

/** Commands of `ferrite` that go to a cluster; others work on files of this machine. */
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

/** The options that lead to where these flags lead: as they were given, without those that say nothing new. */
function sameWay(flags: ConnectionFlags): string {
  const named = Object.entries(OPTIONS).flatMap(([name, option]) => {
    const value = flags[name as keyof typeof OPTIONS];
    // Standard input is read once.
    return value === undefined || value === "-" ? [] : [`${option} ${shellWord(String(value))}`];
  });
  return [
    ...(flags.host === "127.0.0.1" ? [] : [`--host ${shellWord(flags.host)}`]),
    ...named,
    ...(flags.tls === true ? ["--tls"] : []),
    ...(flags.insecure === true ? ["--insecure"] : []),
  ].join(" ");
}

/** The same for `redis-cli`. */
function redisCli(flags: ConnectionFlags): string {
  const { host, port, unixsocket, tls, cacert, cert, key } = resolveFlags(flags);
  const where = unixsocket === undefined ? ["-h", host, "-p", String(port)] : ["-s", unixsocket];
  const files = Object.entries({ cacert, cert, key }).flatMap(([name, file]) =>
    file === undefined ? [] : [`--${name}`, file],
  );
  return ["redis-cli", ...where, ...(tls ? ["--tls"] : []), ...files].map(shellWord).join(" ");
}

/** `ferrite member add node4   # then start node4` with `--port 7000` in front of what explains it. */
export function typedTheSameWay(line: string, flags: ConnectionFlags): string {
  const way = sameWay(flags);
  if (way === "") return line;
  const [command = "", ...notes] = line.split("   #");
  const parts = command
    .split(" && ")
    .map((part) => (ASKS_CLUSTER.test(part) ? `${part} ${way}` : part))
    // Those with settings are for other nodes.
    .map((part) => part.replace(/^redis-cli(?= ferrite\.)/, redisCli(flags)));
  // A note may end in a command that belongs in front of it.
  const told = notes.map((note) =>
    note.replace(/(?<=: )ferrite (?:status|member|user)\b.*$/, (last) => `${last} ${way}`),
  );
  return [parts.join(" && "), ...told].join("   #");
}
