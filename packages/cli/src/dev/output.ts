/** What `ferrite dev` prints: the cluster's announcement, and log lines that are shortened for a shared terminal. */
import { shortPath } from "../terminal/paths.ts";
import { renderTable, type Column } from "../terminal/table.ts";
import { shellWord, typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import type { ChildNode, Leadership } from "./cluster.ts";
import { clientCertificateFlags } from "./prepare.ts";
import { open } from "node:fs/promises";
import { parseJson } from "../errors.ts";

interface LogLine {
  readonly level?: unknown;
  readonly msg?: unknown;
  readonly err?: { readonly message?: unknown };
}

/** How much of the end of a log is read to find its last lines. */
const TAIL_BYTES = 16 * 1024;
const LINE_CHARACTERS_MAX = 300;

/** Fields that every line has, or that are shown in another way. */
const PLAIN_FIELDS: ReadonlySet<string> = new Set(["level", "time", "node", "msg", "err"]);

/**
 * Formats a line like `warn the disk is slow (path=log)`. Other lines, such as a crash report of the runtime, are not
 * reformatted.
 */
export function shortLogLine(line: string): string {
  const text = parsedText(line) ?? line.trimEnd();
  // Control characters from a log must not reach the terminal.
  // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
  const printable = text.replaceAll(/[\u0000-\u001f\u007f-\u009f]+/g, " ");
  return printable.length > LINE_CHARACTERS_MAX
    ? `${printable.slice(0, LINE_CHARACTERS_MAX)}...`
    : printable;
}

function parsedText(line: string): string | null {
  const parsed = parseJson(line) as LogLine | null;
  if (typeof parsed?.msg !== "string") return null;
  const detail = typeof parsed.err?.message === "string" ? `: ${parsed.err.message}` : "";
  return `${String(parsed.level)} ${parsed.msg}${detail}${shownFields(parsed)}`;
}

/** The remaining string and number fields, such as the peer or the file. */
function shownFields(line: LogLine): string {
  const fields = Object.entries(line)
    .filter(([name, value]) => !PLAIN_FIELDS.has(name) && /^(string|number)$/.test(typeof value))
    .map(([name, value]) => `${name}=${String(value)}`);
  return fields.length === 0 ? "" : ` (${fields.join(" ")})`;
}

/** The last lines of a log file, shortened, or a note if the file cannot be opened. */
export async function lastLogLines(path: string, count: number): Promise<string[]> {
  const opened = await open(path, "r").catch((error: Error) => error);
  if (opened instanceof Error) return [`(${path} cannot be read: ${opened.message})`];
  await using file = opened;
  const { size } = await file.stat();
  const length = Math.min(size, TAIL_BYTES);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, size - length);
  const lines = buffer.toString("utf8", 0, bytesRead).split("\n");
  return lines
    .filter((line) => line.trim() !== "")
    .slice(-count)
    .map(shortLogLine);
}

const TLS_COLUMN: Column<ChildNode> = {
  title: "TLS",
  cell: ({ plan }) => (plan.tlsPort === null ? "-" : `127.0.0.1:${plan.tlsPort}`),
};

const SHARD_COLUMN: Column<ChildNode> = { title: "SHARD", cell: ({ plan }) => plan.shardId };

const INDENT = "  ";

export interface Context {
  readonly world: World;
  readonly dataDirectory: string;
  readonly httpTls: boolean;
}

/** The leader, each node's addresses, and example commands. */
export function announcementLines(
  nodes: readonly ChildNode[],
  leaderships: readonly Leadership[],
  context: Context,
): string[] {
  const { world, dataDirectory } = context;
  const { style } = world;
  const [{ leader, term }] = leaderships;
  const isSharded = leaderships.length > 1;
  const leads = (node: ChildNode): boolean => leaderships[node.plan.shardId].leader === node;
  const running = nodes.filter((node) => node.isRunning).length;
  const some = running < nodes.length ? `${running} of ` : "";
  const count = nodes.length === 1 ? "one node is up" : `${some}${nodes.length} nodes are up`;
  const rows = renderTable<ChildNode>(
    [
      { title: "NODE", cell: (node) => node.plan.name },
      ...(isSharded ? [SHARD_COLUMN] : []),
      {
        title: "ROLE",
        cell: (node) => (leads(node) ? "leader" : node.isRunning ? "follower" : "down"),
        paint: (text, node) =>
          leads(node) ? style.good(text) : node.isRunning ? text : style.bad(text),
      },
      { title: "REDIS", cell: (node) => `127.0.0.1:${node.plan.port}` },
      ...(nodes.some((node) => node.plan.tlsPort !== null) ? [TLS_COLUMN] : []),
      { title: "HTTP", cell: (node) => httpUrl(node.plan.httpPort, context) },
      {
        title: "LOG",
        cell: (node) => shortPath(world.workingDirectory, node.plan.logFile),
        isExtra: true,
      },
    ],
    nodes,
    { ...style, columns: style.columns - INDENT.length },
  );
  const who = isSharded
    ? ` in ${leaderships.length} shards`
    : `, ${style.bold(leader.plan.name)} is the leader (term ${term})`;
  const invitation = isSharded
    ? "Try it; clients need cluster mode, because each shard serves only its own keys:"
    : "Try it; every node accepts reads and writes:";
  return [
    "",
    `${style.bold(`Ferrite ${world.version}`)}: ${count}${who}`,
    "",
    ...rows.map((row) => `${INDENT}${row}`),
    "",
    nodes.length === 1 ? "Try it:" : invitation,
    ...tryLines(nodes, context).map((line) => `  ${line}`),
    ...tlsLines(nodes, context).map((line) => `  ${line}`),
    "",
    `Data and logs are kept in ${shortPath(world.workingDirectory, dataDirectory)}. Ctrl-C ` +
      `stops ${nodes.length === 1 ? "it" : "all nodes"}.`,
    "",
  ];
}

/** An example command with TLS and the generated client certificate. */
function tlsLines(nodes: readonly ChildNode[], context: Context): string[] {
  const port = nodes.find((node) => node.isRunning)?.plan.tlsPort ?? null;
  if (port === null) return [];
  return [`redis-cli --tls -p ${port} ${certificateWords(context).join(" ")} ping`];
}

/** The certificate options with their files, starting with the CA. */
function certificateWords({ world, dataDirectory }: Context): readonly string[] {
  return clientCertificateFlags(dataDirectory).map(
    ([flag, path]) => `${flag} ${shellWord(shortPath(world.workingDirectory, path))}`,
  );
}

function httpUrl(port: number, { httpTls }: Context): string {
  return `${httpTls ? "https" : "http"}://127.0.0.1:${port}`;
}

function tryLines(nodes: readonly ChildNode[], context: Context): string[] {
  const ports = nodes.filter((node) => node.isRunning).map((node) => node.plan.port);
  const at = (index: number): number => ports[index % ports.length] ?? 0;
  const [http] = nodes.filter((node) => node.isRunning).map((node) => node.plan.httpPort);
  const isSharded = nodes.some(({ plan }) => plan.shardId > 0);
  const cli = isSharded ? "redis-cli -c" : "redis-cli";
  return [
    `${cli} -p ${at(0)} set greeting hello`,
    `${cli} -p ${at(1)} get greeting`,
    isSharded
      ? typedCommand(context.world, ["shard", "list", "--port", String(at(2))])
      : `redis-cli -p ${at(2)} ferrite.status`,
    `redis-benchmark${isSharded ? " --cluster" : ""} -p ${at(1)} -t set,get -n 100000 -q`,
    `curl ${context.httpTls ? `${certificateWords(context)[0]} ` : ""}'${httpUrl(http, context)}/readyz?verbose'`,
  ];
}
