/** Limits, metering and errors. The limits are constants because they decide what a write does. */

/** Malformed input or an exceeded limit. The message is a byte string that can follow the code of an error reply. */
export class JsonError extends Error {
  override readonly name: string = "JsonError";
}

/** Maximum nesting of arrays and objects. */
export const DEPTH_MAX = 128;
/** The length of a document's compact text. */
export const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
/** A `Map` does not hash longer strings, so an object with many of them would take quadratic time. */
export const MEMBER_NAME_BYTES_MAX = 16_383;
export const PATH_BYTES_MAX = 64 * 1024;
/** Maximum nesting of filters, parentheses and negations in a path, and of groups in a regular expression. */
export const PATH_DEPTH_MAX = 32;
/** The number of states of a regular expression, after counted repetitions have been expanded. */
export const REGEX_STATES_MAX = 10_000;

/** The work of one step, in the unit of the request budget. */
export const STEP_NS = 50;
/** The number of bytes that are scanned, compared or copied in one step. */
export const BYTES_PER_STEP = 16;

/** Receives the work in steps and the temporary memory in bytes. It may stop the operation by throwing. */
export type Charge = (steps: number, bytes?: number) => void;

export const NO_CHARGE: Charge = () => undefined;
