/** HTTP bearer tokens. Only their digests are kept. */
import { hash } from "node:crypto";

export const TOKEN_SCOPES = ["read", "write", "admin"] as const;
export type TokenScope = (typeof TOKEN_SCOPES)[number];

/** A token either has scopes, or acts as an ACL user whose name is a byte string. */
export type TokenRights =
  | { readonly kind: "scopes"; readonly scopes: ReadonlySet<TokenScope> }
  | { readonly kind: "user"; readonly user: string };

export interface Token {
  /** Identifies the token in the audit log. */
  readonly name: string;
  /** SHA-256 */
  readonly digest: Uint8Array;
  readonly rights: TokenRights;
}

export function digestOf(token: string): Buffer {
  return hash("sha256", token, "buffer");
}
