/** Completes suggested commands with the operator's way to connect and log in, so that they work as printed. */
import { resolve } from "node:path";
import { formatHostPort, isLoopbackAddress } from "@ferrite/node/config";
import { isThere } from "@ferrite/node/text-files";
import {
  resolveFlags,
  TLS_PORT_DEFAULT,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { wasPasswordTyped } from "../connection/operator-login.ts";
import { controlPath } from "../dev/control-messages.ts";
import { DATA_DIRECTORY_DEFAULT } from "../dev/plan.ts";
import { archiverOf, type ClusterPlan } from "../init/cluster-plan.ts";
import { PEER_AUTHORITY, SECRETS } from "../init/folder-layout.ts";
import type { Member } from "../status/members.ts";
import { shellWord } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import type { Finding } from "./diagnosis.ts";

/** In the folder of `ferrite init`: its plan, and the options that every command fills in by itself. */
export interface ClusterFolder extends Pick<ClusterPlan, "machines" | "backups"> {
  readonly filledIn: readonly string[];
}

export interface ExaminedGroup {
  readonly world: World;
  readonly folder: ClusterFolder | null;
  /** These flags reach one of the members, so that the suggested commands act on this group. */
  readonly flags: ConnectionFlags;
  readonly members: readonly Pick<Member, "name" | "flags">[];
}

/** The `ferrite` commands that connect to a cluster. The others work on local files. */
const ASKS_CLUSTER = /^ferrite (?:status|member|shard|user|doctor --security)\b/;
/** Nodes of 0.3.0 add an address, which may be on their loopback interface. */
const REDIS_CLI = /^redis-cli(?: -h \S+)?(?: -p \d+)?/;
/** One command changes these settings on all nodes. */
const CLUSTER_WIDE = / config set (?:maxdisk|default-read-consistency|acl-new-commands) /;
/** These commands create files for a node wherever the CA is. */
const NEEDS_AUTHORITY = /^ferrite (?:certs (?:init|node|crl)|backup)\b/;
/** Standard input or a pipe, which cannot be read a second time. */
const READ_ONCE = /^(?:-$|\/dev\/(?:stdin$|fd\/)|\/proc\/self\/)/;
const LOGIN_OPTIONS = {
  user: "--user",
  loginPasswordFile: "--login-password-file",
  cacert: "--cacert",
  cert: "--cert",
  key: "--key",
  keyPassphraseFile: "--key-passphrase-file",
} as const;

/** Returns the finding with a command that reaches the nodes that it is meant for. */
export function withWorkingCommand({ on, ...finding }: Finding, group: ExaminedGroup): Finding {
  if (finding.state === "manual" && finding.check === "backups")
    return { ...finding, command: verifyCommand(finding, group) };
  if (finding.state === "manual" && finding.check === "drills")
    return { ...finding, command: drillCommand(group) };
  if (finding.command === null) return finding;
  const line = group.folder === null ? finding.command : inFolder(finding, finding.command);
  const [command = "", ...notes] = line.split("   # ");
  const names = CLUSTER_WIDE.test(command) ? [] : (on ?? [finding.node]);
  const nodes = group.members.filter(({ name }) => names.includes(name)).map(({ flags }) => flags);
  const parts = command.split(" && ").flatMap((part) => {
    if (REDIS_CLI.test(part)) {
      return (nodes.length === 0 ? [group.flags] : nodes).map((flags) =>
        part.replace(REDIS_CLI, () => redisCli(group.world, flags)),
      );
    }
    if (ASKS_CLUSTER.test(part)) return [part, ...ferriteOptions(group)].join(" ");
    // The operator fills in the host.
    if (part.startsWith("ferrite doctor --host "))
      return [part, ...loginOptions(group.flags, group.folder?.filledIn)].join(" ");
    return part;
  });
  const isForHost =
    line === finding.command &&
    finding.node !== null &&
    nodes.some((flags) => !isLoopbackAddress(formatHostPort(resolveFlags(flags)))) &&
    ![REDIS_CLI, ASKS_CLUSTER, NEEDS_AUTHORITY].some((pattern) => pattern.test(command));
  const note = [...(isForHost ? ["on the node's host"] : []), ...notes].join("; ");
  return { ...finding, command: parts.join(" && ") + (note === "" ? "" : `   # ${note}`) };
}

/** Only the folder of `ferrite init` tells where the backups are. */
function verifyCommand({ node }: Finding, { folder }: ExaminedGroup): string | null {
  const region = folder?.machines.find(({ name }) => name === node)?.region;
  if (folder === null || region === undefined) return null;
  const verify = `ferrite backup verify ${shellWord(`${folder.backups}/${region}/`)} --key-file`;
  if (folder.backups.startsWith("s3://"))
    return `${verify} ${SECRETS}/backup.key   # with the AWS variables of backup.env`;
  const archiver = archiverOf(folder, region);
  return archiver ? `${verify} /etc/ferrite/backup.key   # as root on ${archiver.name}` : null;
}

/** A drill works only on the development cluster of this folder, and connects to it by itself. */
function drillCommand({ world, flags }: ExaminedGroup): string | null {
  const absolute = (path: string): string => resolve(world.workingDirectory, path);
  const isRunning = isThere(absolute(controlPath(world, absolute(DATA_DIRECTORY_DEFAULT))));
  if (!isRunning || !isLoopbackAddress(formatHostPort(resolveFlags(flags)))) return null;
  const login = namedOptions(flags, ["cacert", "cert", "key", "keyPassphraseFile"]);
  return ["ferrite drill rotate-certs", ...login].join(" ");
}

/** The folder has the CAs and every machine's certificates, and `install.sh` puts them on the machine. */
function inFolder({ check, node }: Finding, line: string): string {
  const install = "&& ferrite init   # then copy the node's folder to it and run install.sh";
  if (node !== null && line.startsWith("ferrite certs renew ")) {
    const authority = check === "certificate-peers" ? ` --out ${PEER_AUTHORITY}` : "";
    return `ferrite certs renew ${shellWord(node)}${authority} ${install}`;
  }
  if (check === "certificate-address") return `${line.split("   # ")[0]} ${install}`;
  return line.replace("--config FILE", "--config /etc/ferrite/ferrite.conf");
}

/** The connection options as they were given, without the defaults. */
function ferriteOptions({ flags, folder }: ExaminedGroup): string[] {
  const { host, port, unixsocket, sni } = flags;
  const isUsualPort = (port ?? TLS_PORT_DEFAULT) === TLS_PORT_DEFAULT;
  const machine = folder?.machines.find(({ address }) => address === host && isUsualPort);
  const serverName = sni === undefined ? [] : ["--sni", sni];
  if (machine !== undefined) {
    const where = ["--host", machine.name, ...serverName].map(shellWord);
    return [...where, ...loginOptions(flags, folder?.filledIn)];
  }
  const where = [
    ...(host === "127.0.0.1" ? [] : ["--host", host]),
    ...(port === undefined ? [] : ["--port", String(port)]),
    ...(unixsocket === undefined ? [] : ["--unixsocket", unixsocket]),
    ...serverName,
  ];
  return [...where.map(shellWord), ...loginOptions(flags)];
}

function namedOptions(flags: ConnectionFlags, omitted: readonly string[]): string[] {
  return Object.entries(LOGIN_OPTIONS).flatMap(([name, option]) => {
    const value = flags[name as keyof typeof LOGIN_OPTIONS];
    const isOmitted = value === undefined || READ_ONCE.test(value) || omitted.includes(name);
    return isOmitted ? [] : [option, shellWord(value)];
  });
}

function loginOptions(flags: ConnectionFlags, filledIn: readonly string[] = []): string[] {
  const named = namedOptions(flags, filledIn);
  if (flags.insecure === true) return [...named, "--insecure"];
  return flags.tls === true && flags.cacert === undefined ? [...named, "--tls"] : named;
}

/** `redis-cli` with the equivalent options. It gets the password from where this run got it, or asks for it. */
function redisCli(world: World, flags: ConnectionFlags): string {
  const { host, port, unixsocket, tls, insecure, loginPasswordFile, ...more } = resolveFlags(flags);
  const { cacert, cert, key, sni, user } = more;
  const words = [
    "redis-cli",
    ...(unixsocket === undefined ? ["-h", host, "-p", String(port)] : ["-s", unixsocket]),
    ...(tls ? ["--tls"] : []),
    ...(insecure === true ? ["--insecure"] : []),
    ...Object.entries({ cacert, cert, key, sni, user }).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}`, value],
    ),
  ];
  const command = words.map(shellWord).join(" ");
  if (loginPasswordFile !== undefined) {
    return READ_ONCE.test(loginPasswordFile)
      ? `${command} --askpass`
      : `REDISCLI_AUTH=$(cat ${shellWord(loginPasswordFile)}) ${command}`;
  }
  if ((world.environment["FERRITE_PASSWORD"] ?? "") !== "")
    return `REDISCLI_AUTH=$FERRITE_PASSWORD ${command}`;
  return wasPasswordTyped(world) ? `${command} --askpass` : command;
}
