/** The worker thread that parses one file of revocation lists, for revocation-file.ts. */
import { parentPort, workerData } from "node:worker_threads";
import { CertificateError } from "./errors.ts";
import type { RawFile } from "./read-files.ts";
import { listsIn, type RevocationWorkerReply } from "./revocation-file.ts";

// Pooled buffers cannot be transferred to another thread.
Buffer.poolSize = 0;
const file = workerData as RawFile;
const answer = answerFor({ ...file, bytes: Buffer.from(file.bytes.buffer) });
const lists = "lists" in answer ? answer.lists : [];
const buffers = lists.flatMap(({ signed, serials }) => [signed.buffer, serials.slots.buffer]);
// DER lists share the buffer of their file, which may be transferred only once.
parentPort?.postMessage(answer, [...new Set(buffers)] as ArrayBuffer[]);

function answerFor(raw: RawFile): RevocationWorkerReply {
  try {
    return { lists: listsIn(raw) };
  } catch (error) {
    if (error instanceof CertificateError) return { problems: error.problems };
    throw error;
  }
}
