/** What an expression may be, so that no element takes long. Redis has no such limits. */
export const EXPRESSION_BYTES_MAX: number = 64 * 1024;
/** Values, fields and operators; a list is one value. */
export const STEPS_MAX = 1024;
/** Different ones. */
export const FIELDS_MAX = 64;
