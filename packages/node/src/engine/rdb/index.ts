/** Redis's value encodings, for readers and writers of RDB files. */
export { Crc64 } from "./crc64.ts";
export { writeInteger } from "./integer-text.ts";
export { undoLzf } from "./lzf.ts";
export { readStoredVector } from "./stored-vector.ts";
export { hasReducedVectors } from "./vector-set-reader.ts";
export { RdbValueError } from "./errors.ts";
export { payloadContent, payloadFooter } from "./payload.ts";
export { ANY_REDIS, OLDEST_SERVERS, type RdbTarget } from "./target.ts";
export { cutStream } from "./cut-stream.ts";
export { contentsOf } from "./value-contents.ts";
export { ValueInput } from "./value-input.ts";
export { ValueOutput } from "./value-output.ts";
export { listpack } from "./packed-rows.ts";
export { isKnownValue, readValue } from "./value-reader.ts";
export type { ValueVisitor, VectorElement, VectorSetFacts } from "./value-visitor.ts";
export { Part } from "./file-writer.ts";
