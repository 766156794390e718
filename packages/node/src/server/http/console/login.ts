/** Turns a browser's credentials into a console session. */
import type { ConsoleBackend, Visitor } from "./console-backend.ts";
import { HttpError } from "../http-error.ts";
import { ConsoleClient } from "./inner-client.ts";
import { ConsoleSession, type SessionClient } from "./sessions.ts";
import type { Token } from "../tokens/token.ts";

/**
 * "token": a verified token. "password": a user and password that have not been checked yet. "here": no credentials,
 * from this machine, while no token is configured and the default user needs no password.
 */
export type Proof =
  | { readonly kind: "token"; readonly token: Token }
  | { readonly kind: "password"; readonly user: Buffer; readonly password: Buffer }
  | { readonly kind: "here" };

const BASIC = /^Basic +([\w+/]+=*)$/i;

/** Parses `Authorization: Basic`, with `%` and `:` in the user name percent-encoded. Returns null for any other header. */
export function passwordProof(authorization: string | undefined): Proof | null {
  const encoded = BASIC.exec(authorization ?? "")?.[1];
  if (encoded === undefined) return null;
  const bytes = Buffer.from(encoded, "base64");
  const colon = bytes.indexOf(":");
  if (colon < 0) return null;
  const name = bytes.toString("utf8", 0, colon);
  return { kind: "password", user: decodedName(name), password: bytes.subarray(colon + 1) };
}

function decodedName(name: string): Buffer {
  try {
    return Buffer.from(decodeURIComponent(name), "utf8");
  } catch {
    return Buffer.from(name, "utf8");
  }
}

/** @throws HttpError with the error text that a RESP client would get */
export async function logIn(
  backend: ConsoleBackend,
  proof: Proof,
  from: Omit<Visitor, "mayBeDefault">,
): Promise<ConsoleSession> {
  const token = proof.kind === "token" ? proof.token : null;
  if (token?.rights.kind === "scopes") return new ConsoleSession({ token, client: null });
  const client = enter(backend, { ...from, mayBeDefault: proof.kind === "here" });
  try {
    const refusal =
      token?.rights.kind === "user"
        ? backend.logIn(client.view, token.rights.user)
        : await refusalOf(client, proof);
    if (refusal !== null) throw new HttpError(401, refusal);
    client.view.name = "console";
    return new ConsoleSession({ token, client });
  } catch (error) {
    client.inner.close();
    throw error;
  }
}

function enter(backend: ConsoleBackend, visitor: Visitor): SessionClient {
  const refusals: string[] = [];
  const inner = new ConsoleClient((said) => {
    if (said.kind === "error") refusals.push(said.text);
  });
  const view = backend.enter(inner.stream, visitor);
  if (view !== null) return { view, inner };
  throw new HttpError(403, refusals.join(" "));
}

async function refusalOf({ inner, view }: SessionClient, proof: Proof): Promise<string | null> {
  if (proof.kind !== "password") {
    return view.user === null ? "the default user needs a password" : null;
  }
  const reply = await inner.ask([Buffer.from("AUTH"), proof.user, proof.password]);
  proof.password.fill(0);
  return reply.kind === "error" ? reply.text : null;
}
