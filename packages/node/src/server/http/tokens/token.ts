/** Who asks over HTTP, as the settings name them: a token is kept as its digest, and is never shown again. */
import { hash } from "node:crypto";

export const TOKEN_SCOPES = ["read", "write", "admin"] as const;
export type TokenScope = (typeof TOKEN_SCOPES)[number];

/** scopes: what the token may do. user: the rules of that user of the cluster say it; its name as a byte string. */
export type TokenRights =
  | { readonly kind: "scopes"; readonly scopes: ReadonlySet<TokenScope> }
  | { readonly kind: "user"; readonly user: string };

export interface Token {
  /** For the trail and for people. */
  readonly name: string;
  /** SHA-256 */
  readonly digest: Uint8Array;
  readonly rights: TokenRights;
}

export function digestOf(token: string): Buffer {
  return hash("sha256", token, "buffer");
}
