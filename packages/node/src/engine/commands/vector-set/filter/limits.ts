/** Limits on filter expressions, which bound the time per element. Redis has none. */
export const EXPRESSION_BYTES_MAX: number = 64 * 1024;
/** Values, fields and operators; a list is one value. */
export const STEPS_MAX = 1024;
/** Counts distinct fields. */
export const FIELDS_MAX = 64;
