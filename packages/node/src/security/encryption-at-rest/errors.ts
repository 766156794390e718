import { CodedError } from "../../platform/os/coded-error.ts";

/** Failures of encryption at rest. The message names the file or key source and the fix. Nothing has been changed. */
export type AtRestErrorCode =
  /** The key-encryption key is unreadable or invalid. */
  | "KEY_UNREADABLE"
  /** The key-encryption key is not the one that wrapped the keyring. */
  | "WRONG_KEY"
  /** Vault refused the request because of the token, a policy or a name. Retrying does not help. */
  | "VAULT_REFUSED"
  /** Vault is sealed, busy or unreachable. Retrying may help. */
  | "VAULT_UNAVAILABLE"
  /** Encrypted files exist, but the keyring does not. */
  | "KEYRING_MISSING"
  /** The keyring is corrupt or has been tampered with. */
  | "KEYRING_DAMAGED"
  /** The keyring belongs to another node or cluster. */
  | "KEYRING_FOREIGN"
  /** Something is encrypted, and at-rest-encryption is no. */
  | "SWITCHED_OFF"
  /** A rotation is not possible yet: the node is starting, or the keyring is full. */
  | "NOT_NOW";

export class AtRestError extends CodedError<AtRestErrorCode> {
  override readonly name: string = "AtRestError";
}
