/** Errors for invalid certificate files. Each message names the setting, the file and the fix. */

/** These codes are stable. */
export type CertificateErrorCode =
  | "missingFile"
  | "unreadable"
  /** A directory where a file is expected, or the reverse. */
  | "wrongKind"
  | "empty"
  | "tooLarge"
  /** The certificate is truncated or in an unknown format. */
  | "malformedCertificate"
  | "malformedKey"
  /** The key is encrypted and no passphrase was given. */
  | "passphraseMissing"
  | "passphraseWrong"
  /** The key does not belong to the certificate. */
  | "keyMismatch"
  | "expired"
  | "notYetValid"
  /** The extended key usage does not allow what the certificate is used for. */
  | "wrongUse"
  /** The certificate does not have the name that it needs. */
  | "wrongName"
  /** The key is too short, or the signature's hash is broken. */
  | "weak"
  /** The certificate does not chain to a trusted CA. */
  | "untrusted"
  /** A CA file holds a non-CA certificate, or no usable CA. */
  | "badAuthority"
  | "badRevocationList"
  /** The files pass all checks, but the loopback handshake fails. */
  | "handshakeFailed";

export interface CertificateProblem {
  readonly code: CertificateErrorCode;
  readonly text: string;
}

/** `problems` lists everything that is wrong with one set of files. */
export class CertificateError extends Error {
  readonly code: CertificateErrorCode;
  readonly problems: readonly [CertificateProblem, ...CertificateProblem[]];

  constructor(problems: readonly [CertificateProblem, ...CertificateProblem[]]) {
    super(problems.map(({ text }) => text).join(" Also: "));
    this.name = "CertificateError";
    this.code = problems[0].code;
    this.problems = problems;
  }
}

export function certificateError(code: CertificateErrorCode, text: string): CertificateError {
  return new CertificateError([{ code, text }]);
}

/**
 * Errors that a rotation in progress can cause, because tools write the certificate and key one after the other. Only
 * these are worth retrying.
 */
const HALF_WRITTEN: ReadonlySet<CertificateErrorCode> = new Set([
  "missingFile",
  "empty",
  "malformedCertificate",
  "malformedKey",
  "passphraseMissing",
  "passphraseWrong",
  "keyMismatch",
  "untrusted",
  "badAuthority",
  "badRevocationList",
]);

/** Whether all problems may be transient. */
export function mayBeHalfWritten(error: CertificateError): boolean {
  return error.problems.every(({ code }) => HALF_WRITTEN.has(code));
}
