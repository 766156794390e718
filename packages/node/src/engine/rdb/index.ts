/** Redis's value encodings, for readers and writers of RDB files. */
export { Crc64 } from "./crc64.ts";
export { writeInteger, RdbValueError, ValueInput } from "./value-input.ts";
export { undoLzf } from "./lzf.ts";
export { readStoredVector, hasReducedVectors } from "./module-values.ts";
export { payloadContent, payloadFooter } from "./payload.ts";
export { ANY_REDIS, OLDEST_SERVERS, Part, type RdbTarget } from "./file-writer.ts";
export { cutStream, entriesOfStream, idempotentIdsOf } from "./stream-reader.ts";
export { contentsOf } from "./value-contents.ts";
export { ValueOutput } from "./value-output.ts";
export { listpack } from "./packed-rows.ts";
export { isKnownValue, readValue } from "./value-reader.ts";
export type { ValueVisitor, VectorElement, VectorSetFacts } from "./value-visitor.ts";
