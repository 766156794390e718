/** Converts between numbers and big-endian byte strings. */
const bytes = new Uint8Array(8);
const view = new DataView(bytes.buffer);

/** NaN has the sign that 0/0 produces on x86. */
const NOT_A_NUMBER = "\xff\xf8\0\0\0\0\0\0";
const SHORT_NOT_A_NUMBER = "\xff\xc0\0\0";

/** The four bytes of the view from `at`. */
function viewWord(at: number): string {
  return String.fromCharCode(bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]);
}

function fillView(text: string, start: number, count: number): void {
  for (let at = 0; at < count; at++) bytes[at] = text.charCodeAt(start + at);
}

export function integerBytes(value: bigint, count: number): string {
  let text = "";
  for (let at = count - 1; at >= 0; at--) {
    text += String.fromCharCode(Number((value >> BigInt(8 * at)) & 255n));
  }
  return text;
}

export function readInteger(text: string, start: number, count: number): bigint {
  let value = 0n;
  for (let at = start; at < start + count; at++) {
    value = (value << 8n) | BigInt(text.charCodeAt(at));
  }
  return value;
}

export function doubleBytes(value: number): string {
  if (Number.isNaN(value)) return NOT_A_NUMBER;
  view.setFloat64(0, value);
  return viewWord(0) + viewWord(4);
}

export function floatBytes(value: number): string {
  if (Number.isNaN(value)) return SHORT_NOT_A_NUMBER;
  view.setFloat32(0, value);
  return viewWord(0);
}

export function readDouble(text: string, start: number): number {
  fillView(text, start, 8);
  return view.getFloat64(0);
}

export function readFloat(text: string, start: number): number {
  fillView(text, start, 4);
  return view.getFloat32(0);
}
