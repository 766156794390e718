/** Whether an argument starts with the byte order mark of UTF-8 or UTF-16, which some editors and shells put before a file's text. */
export function startsWithByteOrderMark(bytes: Uint8Array): boolean {
  const pair = bytes.length < 2 ? 0 : (bytes[0] << 8) | bytes[1];
  return pair === 0xfffe || pair === 0xfeff || (pair === 0xefbb && bytes[2] === 0xbf);
}
