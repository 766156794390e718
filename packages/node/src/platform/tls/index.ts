/** Entry point for reading and inspecting certificates outside a running node. */
export { isSelfIssued } from "./certificate-contents.ts";
export {
  readAuthorityFile,
  readCertificateFile,
  readKeyFile,
  readPemFile,
} from "./connection-files.ts";
export type { NamedFile } from "./read-files.ts";
export { DerReader, TAG } from "./der.ts";
export { CertificateError, type CertificateErrorCode, type CertificateProblem } from "./errors.ts";
export { inspectCredentials, type CredentialInspection, type InspectOptions } from "./inspect.ts";
export type { CredentialUse } from "./live-credentials.ts";
export { presentedCertificate } from "./presented-chain.ts";
export type { Passphrase } from "./private-key.ts";
