/** Character classes of the C locale. Bytes above 127 belong to none. */
export const LETTER = 1;
export const DIGIT = 2;
export const LOWER = 4;
export const UPPER = 8;
export const SPACE = 16;
export const CONTROL = 32;
export const PUNCTUATION = 64;
export const HEXADECIMAL = 128;

/** The class bits of each byte. */
export const classesOf: Uint8Array = Uint8Array.from({ length: 256 }, (_, byte) => classify(byte));

function classify(byte: number): number {
  if (byte > 127) return 0;
  const character = String.fromCharCode(byte);
  let classes = 0;
  if (/[a-z]/.test(character)) classes |= LETTER | LOWER;
  if (/[A-Z]/.test(character)) classes |= LETTER | UPPER;
  if (/\d/.test(character)) classes |= DIGIT;
  if (/[\da-fA-F]/.test(character)) classes |= HEXADECIMAL;
  if (/[ \t\n\v\f\r]/.test(character)) classes |= SPACE;
  if (byte < 32 || byte === 127) classes |= CONTROL;
  if (/[!-~]/.test(character) && !/[\da-zA-Z]/.test(character)) classes |= PUNCTUATION;
  return classes;
}
