export { createAuthority } from "./authority.ts";

export { nodePaths, writePair } from "./certificate-files.ts";
export { certsCommand } from "./certs-command.ts";
export type { CertificatePair } from "./directory-layout.ts";
export { ensureDevelopmentCertificates, ensureDevelopmentClient } from "./development.ts";
export type { PeerCertificateFiles } from "./development.ts";

export { issueClientCertificate, issueNodeCertificate } from "./issue.ts";
export type { ClientCertificateOptions } from "./issue.ts";
