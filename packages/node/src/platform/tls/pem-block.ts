/** One certificate, key or revocation list from a file. */
export interface PemBlock {
  /** "CERTIFICATE", "X509 CRL", "PRIVATE KEY" and so on. For a DER file, the equivalent PEM label. */
  readonly label: string;
  readonly headers: readonly string[];
  readonly der: Buffer;
}
