/** Certificate events for the log and the audit log. */
import type { CredentialChange, CredentialUse, ReloadCause } from "./live-credentials.ts";

export type ExpiringKind = "leaf" | "authority" | "revocation_list";

/** An item that expires: the node's certificate, a CA or a revocation list. */
export interface Ending {
  readonly kind: ExpiringKind;
  /** The kind and fingerprint. */
  readonly id: string;
  /** For display. */
  readonly name: string;
  /** Unix ms. */
  readonly untilMs: number;
  /** The start of the validity period, in Unix ms. */
  readonly fromMs: number;
}

export type CredentialEvent = { readonly use: CredentialUse } & (
  | {
      readonly kind: "reloaded";
      readonly cause: ReloadCause;
      readonly change: CredentialChange;
      readonly before: string;
      readonly after: string;
    }
  | { readonly kind: "refused"; readonly cause: ReloadCause; readonly text: string }
  | { readonly kind: "expiring"; readonly ending: Ending; readonly daysLeft: number }
  | { readonly kind: "expired"; readonly ending: Ending }
);
