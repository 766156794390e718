/** Redis's value encodings, for readers and writers of RDB files. */
export { Crc64 } from "./crc64.ts";
export { writeInteger } from "./value-input.ts";
export { undoLzf } from "./lzf.ts";
export { readStoredVector } from "./module-values.ts";
export { hasReducedVectors } from "./module-values.ts";
export { RdbValueError } from "./value-input.ts";
export { payloadContent, payloadFooter } from "./payload.ts";
export { ANY_REDIS, OLDEST_SERVERS, type RdbTarget } from "./file-writer.ts";
export { cutStream } from "./stream-reader.ts";
export { contentsOf } from "./value-contents.ts";
export { ValueInput } from "./value-input.ts";
export { ValueOutput } from "./value-output.ts";
export { listpack } from "./packed-rows.ts";
export { isKnownValue, readValue } from "./value-reader.ts";
export type { ValueVisitor, VectorElement, VectorSetFacts } from "./value-visitor.ts";
export { Part } from "./file-writer.ts";
