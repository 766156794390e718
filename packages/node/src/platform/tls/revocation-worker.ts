/** The thread that reads one file of revocation lists. Started by revocation-file.ts only. */
import { parentPort, workerData } from "node:worker_threads";
import { CertificateError } from "./errors.ts";
import type { RawFile } from "./read-files.ts";
import { listsIn, type RevocationAnswer } from "./revocation-file.ts";

// Memory that buffers share can not be handed over to the other thread.
Buffer.poolSize = 0;
const file = workerData as RawFile;
const answer = answerFor({ ...file, bytes: Buffer.from(file.bytes.buffer) });
const lists = "lists" in answer ? answer.lists : [];
const buffers = lists.flatMap(({ signed, serials }) => [signed.buffer, serials.slots.buffer]);
// Lists in DER share the memory of their file.
parentPort?.postMessage(answer, [...new Set(buffers)] as readonly ArrayBuffer[]);

function answerFor(raw: RawFile): RevocationAnswer {
  try {
    return { lists: listsIn(raw) };
  } catch (error) {
    if (error instanceof CertificateError) return { problems: error.problems };
    throw error;
  }
}
