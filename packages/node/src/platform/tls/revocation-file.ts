/** Reads a file of revocation lists. One of a large authority takes a second, for which the event loop must not wait. */
import { Worker } from "node:worker_threads";
import { CertificateError, certificateError, type CertificateProblem } from "./errors.ts";
import { REVOCATION_BYTES_AT_ONCE, REVOCATION_LISTS_MAX } from "./limits.ts";
import { blocksOf } from "./pem.ts";
import { nameOf, type RawFile } from "./read-files.ts";
import {
  parseRevocationList,
  RevocationList,
  type RevocationListContents,
} from "./revocation-list.ts";

/** What the thread answers. */
export type RevocationAnswer =
  | { readonly lists: readonly RevocationListContents[] }
  | { readonly problems: readonly [CertificateProblem, ...CertificateProblem[]] };

/** The lists of a file: one or many, in PEM or DER. @throws CertificateError badRevocationList, tooLarge */
export async function readRevocationLists(file: RawFile): Promise<readonly RevocationList[]> {
  const isLarge = file.bytes.length > REVOCATION_BYTES_AT_ONCE;
  const lists = isLarge ? await readByThread(file) : listsIn(file);
  return lists.map((each) => new RevocationList(each));
}

/** @throws CertificateError badRevocationList, tooLarge */
export function listsIn(file: RawFile): readonly RevocationListContents[] {
  const isList = (label: string): boolean => label === "X509 CRL";
  const found = blocksOf(file, "list", isList).filter(({ label }) => isList(label));
  if (found.length > REVOCATION_LISTS_MAX) {
    const text = `${nameOf(file)} holds more than ${REVOCATION_LISTS_MAX} revocation lists.`;
    throw certificateError("tooLarge", text);
  }
  return found.map(({ der }, index) => parse(file, der, index));
}

function parse(file: RawFile, der: Buffer, index: number): RevocationListContents {
  try {
    return parseRevocationList(der);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const text = `Revocation list ${index + 1} in ${nameOf(file)} cannot be used: ${reason}.`;
    throw certificateError("badRevocationList", text);
  }
}

async function readByThread(file: RawFile): Promise<readonly RevocationListContents[]> {
  // The same file kind as this one: source when run from source, build when run from the build.
  const name = import.meta.url.endsWith(".ts")
    ? "./revocation-worker.ts"
    : "./revocation-worker.js";
  const bytes = new Uint8Array(file.bytes);
  const worker = new Worker(new URL(name, import.meta.url), {
    workerData: { ...file, bytes },
    execArgv: [],
    // Keys and passwords can be given by the environment; this thread has no use for it.
    env: {},
    name: "ferrite-revocations",
  });
  const answer = await new Promise<RevocationAnswer>((resolve, reject) => {
    worker.once("message", resolve);
    worker.once("error", reject);
    worker.once("exit", (code) => {
      reject(new Error(`the thread that reads revocation lists exited unexpectedly (${code})`));
    });
  });
  if ("problems" in answer) throw new CertificateError(answer.problems);
  return answer.lists;
}
