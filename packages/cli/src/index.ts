/** Exports the certificate functions of `ferrite certs` for other packages and tests. */
export {
  createAuthority,
  ensureDevelopmentCertificates,
  issueClientCertificate,
  issueNodeCertificate,
} from "./certs/index.ts";
export type { CertificatePair, PeerCertificateFiles } from "./certs/index.ts";
