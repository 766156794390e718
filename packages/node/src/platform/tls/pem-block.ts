/** A piece of a file of certificates, keys or lists. */
export interface PemBlock {
  /** "CERTIFICATE", "X509 CRL", "PRIVATE KEY"; of a file in DER what it would be in PEM. */
  readonly label: string;
  readonly headers: readonly string[];
  readonly der: Buffer;
}
