/** Brings libraries of functions by the commands with which applications load them. */
import type { Requester } from "../connection/node-session.ts";
import { RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import type { ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";

const ENDS_ALL =
  "the source deleted all of its libraries; the imported ones are kept, because a flush would " +
  "also delete unrelated libraries";
const NO_LIBRARY = "ERR Library not found";
const NAME = /^#!\S.*?\sname=(\S+)/i;

/** `cluster` reads strings as latin1. @throws CliError "unreachable" */
export async function writeLibraries(
  cluster: Requester,
  codes: readonly Buffer[],
  { report, onConflict }: { readonly report: ImportReport; readonly onConflict: OnConflict },
): Promise<void> {
  const replace = onConflict === "replace" ? ["REPLACE"] : [];
  for (const code of codes) {
    const command = ["FUNCTION", "LOAD", ...replace, code];
    if (await runLibraryCommand(cluster, command, report)) report.libraries++;
  }
}

/** Whether it has changed something; what is refused is in the report. @throws CliError "unreachable" */
export async function runLibraryCommand(
  cluster: Requester,
  command: readonly Word[],
  report: ImportReport,
): Promise<boolean> {
  if (endsAll(command)) {
    report.leaveOutLibrary(null, ENDS_ALL);
    return false;
  }
  const [reply] = await cluster.ask([command]);
  if (!(reply instanceof RespError)) return true;
  // A DELETE that was sent twice, or of one that never came here: it is gone, as it shall be.
  if (reply.text === NO_LIBRARY) return false;
  const code = Buffer.from(command.at(-1) ?? "").toString("latin1");
  // It is no conflict: an import that broke off is made again.
  if (!(await isThere(cluster, code))) report.leaveOutLibrary(libraryName(code), reply.text);
  return false;
}

/** FUNCTION FLUSH, and RESTORE with that wish. */
function endsAll(command: readonly Word[]): boolean {
  const [, name = "", ...rest] = command.map((word) => word.toString().toLowerCase());
  return name === "flush" || (name === "restore" && rest.at(-1) === "flush");
}

/** The code of each. What a source refuses that has functions is told. @throws CliError "unreachable" */
export async function readLibraries(
  source: Requester,
  report: ImportReport,
): Promise<readonly Buffer[]> {
  const [reply = null] = await source.ask([["FUNCTION", "LIST", "WITHCODE"]]);
  if (!(reply instanceof RespError)) {
    return codesOf(reply).map((code) => Buffer.from(code, "latin1"));
  }
  // Before Redis 7.0 there were none.
  if (!/unknown command/i.test(reply.text)) report.leaveOutLibrary(null, reply.text);
  return [];
}

async function isThere(cluster: Requester, code: string): Promise<boolean> {
  const name = libraryName(code);
  if (name === null) return false;
  const [reply = null] = await cluster.ask([["FUNCTION", "LIST", "LIBRARYNAME", name, "WITHCODE"]]);
  return codesOf(reply).includes(code);
}

/** As latin1. */
function codesOf(reply: RespValue): readonly string[] {
  if (!Array.isArray(reply)) return [];
  return (reply as readonly RespValue[]).flatMap((library) => {
    const fields = Array.isArray(library) ? (library as readonly RespValue[]) : [];
    const code = fields[fields.indexOf("library_code") + 1];
    return typeof code === "string" ? [code] : [];
  });
}

function libraryName(code: string): string | null {
  return NAME.exec(code)?.[1] ?? null;
}
