import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";

/** The same of all uses that a node has. */
export interface CertificatesView {
  health(): readonly CredentialHealth[];
}
