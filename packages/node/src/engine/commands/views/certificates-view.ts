import type { CredentialHealth } from "../../../platform/tls/live-credentials.ts";

/** The health of all certificates that this node uses. */
export interface CertificatesView {
  health(): readonly CredentialHealth[];
}
