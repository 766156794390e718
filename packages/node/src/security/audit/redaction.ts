/** Redacts secrets from the ACL rules in audit records. */

/**
 * Matches a password or hash: a bare or quoted word that starts with `#`, `!`, `>` or `<`. A user name that starts that way is redacted
 * too, which is safer than leaking a password that a crafted line disguises as a name.
 */
const SECRET_WORD =
  /(?<=^|\s)(?:"([#!><])(?:\\[\s\S]|[^"\\])*"?|'([#!><])(?:\\[\s\S]|[^'\\])*'?|([#!><])\S*)/g;

/**
 * The line or rules of a user (`user alice on #5e88... ~app:* +@read`, or what was given to ACL SETUSER) with every
 * password and hash replaced: `#(redacted)`.
 */
export function redactUserLine(line: string): string {
  return line.replaceAll(
    SECRET_WORD,
    (_word, double: string | undefined, single: string | undefined, bare: string | undefined) =>
      `${double ?? single ?? bare ?? ""}(redacted)`,
  );
}
