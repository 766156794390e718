/** Errors of the certificate commands. Each message is complete and says what to do. */
export type CertificateErrorCode =
  /** An invalid name, host or number of days. */
  | "badArgument"
  /** A file exists, and overwriting was not requested. */
  | "fileExists"
  /** The CA's files are missing, unreadable or mismatched. */
  | "badAuthority"
  /** A file that should hold a certificate holds something else. */
  | "badCertificate"
  /** A file that should hold a private key holds something else. */
  | "badKey"
  /** A key is encrypted, and its passphrase is missing or wrong. */
  | "badPassphrase"
  /** The CA's index of issued certificates is unusable. */
  | "badIndex"
  /** There is no such certificate. */
  | "notFound"
  /** Another process holds the directory's lock. */
  | "busy"
  /** The operating system refused to write or read. */
  | "fileSystem";

export class CertificateError extends Error {
  readonly code: CertificateErrorCode;

  constructor(code: CertificateErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "CertificateError";
    this.code = code;
  }
}
