/** Assembles access control, both for a node and for tests that run a server without a node. */
import { AccessControl } from "./access-control.ts";
import type { AccessParts } from "./access-parts.ts";
import { AccessService } from "./access-service.ts";
import { CertificateLogins } from "./certificate-login.ts";

export interface Access {
  readonly guard: AccessControl;
  readonly view: AccessService;
  readonly certificates: CertificateLogins;
}

export function createAccess(parts: AccessParts): Access {
  const guard = new AccessControl(parts);
  const certificates = new CertificateLogins(parts, guard.counters);
  return { guard, view: new AccessService(parts, guard), certificates };
}
