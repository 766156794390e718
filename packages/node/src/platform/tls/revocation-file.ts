/** Reads a file of revocation lists. A large one takes a second to parse, so a worker thread does that. */
import { CertificateError, certificateError, type CertificateProblem } from "./errors.ts";
import { REVOCATION_BYTES_AT_ONCE, REVOCATION_LISTS_MAX } from "./limits.ts";
import { blocksOf } from "./pem.ts";
import { nameOf, type RawFile } from "./read-files.ts";
import {
  parseRevocationList,
  RevocationList,
  type RevocationListContents,
} from "./revocation-list.ts";
import { startWorker, replyOf } from "../os/worker-thread.ts";

/** The worker's reply. */
export type RevocationWorkerReply =
  | { readonly lists: readonly RevocationListContents[] }
  | { readonly problems: readonly [CertificateProblem, ...CertificateProblem[]] };

/** Reads one or more lists in PEM or DER. @throws CertificateError badRevocationList, tooLarge */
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
  const bytes = new Uint8Array(file.bytes);
  const worker = startWorker(import.meta.url, "./revocation-worker", {
    workerData: { ...file, bytes },
    name: "ferrite-revocations",
  });
  const answer = await replyOf<RevocationWorkerReply>(worker, "reads revocation lists");
  if ("problems" in answer) throw new CertificateError(answer.problems);
  return answer.lists;
}
