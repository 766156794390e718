/** Copies function libraries. */
import type { Requester } from "../connection/node-session.ts";
import { RespError, itemsOf, type RespValue } from "../connection/resp-value.ts";
import type { ImportReport } from "./import-report.ts";
import type { OnConflict, Request } from "./key-request.ts";
import type { ImportChannel, Target } from "./import-channel.ts";

const ENDS_ALL =
  "the source deleted all of its libraries; the imported ones are kept, because a flush would " +
  "also delete unrelated libraries";
const NO_LIBRARY = "ERR Library not found";
const NAME = /^#!\S.*?\sname=(\S+)/i;

/** @throws CliError "unreachable" */
export async function writeLibraries(
  target: Target,
  codes: readonly Buffer[],
  { report, onConflict }: { readonly report: ImportReport; readonly onConflict: OnConflict },
): Promise<void> {
  const replace = onConflict === "replace" ? ["REPLACE"] : [];
  for (const code of codes) {
    // Every primary of a cluster has the same libraries.
    if (report.seenLibraries.has(code.toString("latin1"))) continue;
    report.seenLibraries.add(code.toString("latin1"));
    const command = ["FUNCTION", "LOAD", ...replace, code];
    if (await runLibraryCommand(target, command, report)) report.libraries++;
  }
}

/** Deletes the imported libraries that the source has since deleted or replaced. `codes` are its current ones. @throws CliError */
export async function removeOutdatedLibraries(
  channel: ImportChannel,
  codes: readonly Buffer[],
  report: ImportReport,
): Promise<void> {
  const current = new Set(codes.map((code) => code.toString("latin1")));
  for (const code of report.seenLibraries.difference(current)) {
    report.seenLibraries.delete(code);
    if (!(await hasLibrary(channel.cluster.first, code))) continue;
    if (await runLibraryCommand(channel, ["FUNCTION", "DELETE", libraryName(code)!], report))
      report.libraries = Math.max(0, report.libraries - 1);
  }
}

/** Returns whether the command changed anything. A refusal goes into the report. @throws CliError "unreachable" */
export async function runLibraryCommand(
  target: Target,
  command: Request,
  report: ImportReport,
): Promise<boolean> {
  if (endsAll(command)) {
    report.leaveOutLibrary(null, ENDS_ALL);
    return false;
  }
  const error = await target.run(command);
  if (error === null) return true;
  // The DELETE was resent, or the library was never imported. Either way it is gone.
  if (error === NO_LIBRARY) return false;
  const code = Buffer.from(command.at(-1) ?? "").toString("latin1");
  // An identical library is no conflict, so that an interrupted import can be repeated.
  if (target.cluster !== null && (await hasLibrary(target.cluster.first, code))) return false;
  const remedy = /^ERR Library .* already exists/.test(error)
    ? " (`--on-conflict replace` overwrites it)"
    : "";
  report.leaveOutLibrary(libraryName(code), error + remedy);
  return false;
}

/** Whether the command is FUNCTION FLUSH, or FUNCTION RESTORE with the FLUSH policy. */
function endsAll(command: Request): boolean {
  const [, name = "", ...rest] = command.map((word) => word.toString().toLowerCase());
  return name === "flush" || (name === "restore" && rest.at(-1) === "flush");
}

/**
 * Returns the code of each library. A refusal by a source that supports functions goes into the report. @throws
 * CliError "unreachable"
 */
export async function readLibraries(
  source: Requester,
  report: ImportReport,
): Promise<readonly Buffer[]> {
  const [reply = null] = await source.ask([["FUNCTION", "LIST", "WITHCODE"]]);
  if (!(reply instanceof RespError)) {
    return codesOf(reply).map((code) => Buffer.from(code, "latin1"));
  }
  // Redis before 7.0 has no functions.
  if (!/unknown command/i.test(reply.text)) report.leaveOutLibrary(null, reply.text);
  return [];
}

async function hasLibrary(cluster: Requester, code: string): Promise<boolean> {
  const name = libraryName(code);
  if (name === null) return false;
  const [reply = null] = await cluster.ask([["FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"]]);
  return codesOf(reply).includes(code);
}

/** The code of each library, as latin1. */
function codesOf(reply: RespValue): readonly string[] {
  return itemsOf(reply).flatMap((library) => {
    const fields = itemsOf(library);
    const code = fields[fields.indexOf("library_code") + 1];
    return typeof code === "string" ? [code] : [];
  });
}

function libraryName(code: string): string | null {
  return NAME.exec(code)?.[1] ?? null;
}
