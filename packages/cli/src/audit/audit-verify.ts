/** `ferrite audit verify`: checks the hash chain of audit files. It contacts a node only to fetch anchors. */
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import {
  AuditError,
  findAuditFiles,
  nodeOfAuditLog,
  readChainKey,
  verifyAuditLog,
  type Anchor,
  type VerificationReport,
} from "@ferrite/node/audit";
import { parseHostPort } from "@ferrite/node/config";
import { Command, InvalidArgumentError } from "commander";
import { CliError, badArgument } from "../errors.ts";
import { printable } from "../terminal/table.ts";
import {
  withLogin,
  hasPassword,
  parseLocation,
  withTls,
  type ConnectionFlags,
  type TlsFlags,
} from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import type { World, Finish } from "../world.ts";
import { readFields, type RespValue } from "../connection/resp-value.ts";
import type { NodeSession } from "../connection/node-session.ts";

type NodeAddress = Pick<ConnectionFlags, "host" | "port">;

interface Flags extends TlsFlags, Pick<ConnectionFlags, "loginPasswordFile" | "json"> {
  readonly anchor?: Anchor;
  readonly node?: NodeAddress;
  readonly keyFile?: string;
  readonly allowRestarts: boolean;
  readonly login?: string;
}

const ANSWER_TIMEOUT_MS = 15_000;

const NOTES = `
Without --anchor or --node, a log that was truncated or completely rewritten cannot be distinguished from an intact one.
With the key from audit-key-file, a rewrite is detected but a truncation is not.

The exit status is 0 if the log is intact. Otherwise it is 1, and the first invalid record is reported.`;

export function auditVerify(world: World, finish: Finish): Command {
  const command = withTls(new Command("verify"))
    .description("verify the hash chain of audit files")
    .argument("<paths...>", "audit directories (one log each), or the files of one log")
    .option("--anchor <sequence:hash>", "the anchor that the cluster recorded for this log", anchor)
    .option(
      "--node <host:port>",
      "fetch the anchors from this node (host:port or a rediss:// URL)",
      nodeAddress,
    )
    .option("--key-file <file>", "the key that the log was written with (audit-key-file)")
    .option("--allow-restarts", "report a restarted hash chain as a notice, not an error", false);
  return withLogin(command, "--login")
    .option("--json", "print JSON", false)
    .addHelpText("after", NOTES)
    .action(async (paths: readonly string[], flags: Flags) => {
      const reports = await verifyAll(world, paths, flags).catch(translate);
      if (flags.json) world.print(JSON.stringify(reports, null, 2));
      else for (const line of reports.flatMap(reportLines)) world.print(line);
      finish(reports.some(({ problem }) => problem !== null) ? 1 : 0);
    });
}

/** Converts audit and file access errors to a `CliError` with the same message. */
function translate(error: NodeJS.ErrnoException): never {
  const isExpected =
    error instanceof AuditError || error.code === "EACCES" || error.code === "EISDIR";
  throw isExpected ? badArgument(error.message, { cause: error }) : error;
}

async function verifyAll(
  world: World,
  paths: readonly string[],
  flags: Flags,
): Promise<VerificationReport[]> {
  const trails = await groupAuditLogs(paths.map((path) => resolve(world.workingDirectory, path)));
  if (flags.anchor !== undefined && trails.length > 1) {
    throw badArgument("--anchor applies to one audit log; verify the logs one at a time");
  }
  const key = flags.keyFile === undefined ? null : await readChainKey(flags.keyFile);
  const login = { ...flags, user: flags.login, timeout: ANSWER_TIMEOUT_MS };
  const anchors =
    flags.node === undefined
      ? null
      : await withSession(world, { ...login, ...flags.node }, readAnchors);
  const reports: VerificationReport[] = [];
  for (const files of trails) {
    const witnessed = flags.anchor ?? (anchors === null ? null : await anchorOf(files, anchors));
    reports.push(
      await verifyAuditLog({ files, key, anchor: witnessed, allowRestarts: flags.allowRestarts }),
    );
  }
  return reports;
}

/** Each directory is one audit log. All individually named files together form one more. */
async function groupAuditLogs(paths: readonly string[]): Promise<string[][]> {
  const trails: string[][] = [];
  const single: string[] = [];
  for (const path of paths) {
    const found = await findAuditFiles([path]);
    if ((await stat(path)).isDirectory()) trails.push(found);
    else single.push(...found);
  }
  if (single.length > 0) trails.push(await findAuditFiles(single));
  return trails;
}

async function anchorOf(
  files: readonly string[],
  anchors: ReadonlyMap<string, Anchor>,
): Promise<Anchor> {
  const nodeId = await nodeOfAuditLog(files);
  const found = nodeId === null ? undefined : anchors.get(nodeId);
  if (found !== undefined) return found;
  throw new CliError(
    "notFound",
    `${files[0] ?? ""}: the cluster has recorded no anchor for node ` +
      printable(nodeId ?? "unknown"),
  );
}

function reportLines(report: VerificationReport): string[] {
  const { problem, records, last, notices } = report;
  const lines = notices.map((notice) => `note: ${printable(notice)}`);
  if (problem !== null) {
    const place = problem.file === null ? "" : `${problem.file}:${problem.line}: `;
    const which = problem.sequence === null ? "" : `record ${problem.sequence}: `;
    return [...lines, `BROKEN ${printable(`${place}${which}${problem.text}`)}`];
  }
  const against =
    report.anchor === null ? "no anchor given" : `anchor ${report.anchor.sequence} matches`;
  const node = printable(report.nodeId ?? "no node");
  const end = last === null ? "empty" : `${report.firstSequence} to ${last.sequence}`;
  return [...lines, `ok ${node}: ${records} records (${end}) in ${report.files} files, ${against}`];
}

function anchor(text: string): Anchor {
  const match = /^(\d{1,16}):([0-9a-f]{64})$/.exec(text.toLowerCase());
  if (match === null)
    throw new InvalidArgumentError("It must be a sequence, a colon and 64 hex digits.");
  return { sequence: Number(match[1]), hash: match[2] ?? "" };
}

function nodeAddress(text: string): NodeAddress {
  if (text.includes("://") || hasPassword(text)) {
    parseLocation(text);
    return { host: text };
  }
  const address = parseHostPort(text);
  if (address === null) throw new InvalidArgumentError("It must be host:port.");
  return address;
}

/** Fetches the anchors that the cluster has recorded, by node ID. @throws CliError */
async function readAnchors(session: NodeSession): Promise<ReadonlyMap<string, Anchor>> {
  const list = readFields(await session.askOne("FERRITE.AUDIT", "STATUS"))?.get("anchors");
  if (!Array.isArray(list)) {
    throw new CliError("unreachable", `${session.where}: the node reports no audit anchors`);
  }
  const anchors = new Map<string, Anchor>();
  for (const entry of list as readonly RespValue[]) {
    const facts = readFields(entry);
    const [nodeId, sequence, hash] = ["node_id", "sequence", "head"].map((name) =>
      facts?.get(name),
    );
    if (typeof nodeId === "string" && typeof sequence === "number" && typeof hash === "string") {
      anchors.set(nodeId, { sequence, hash });
    }
  }
  return anchors;
}
