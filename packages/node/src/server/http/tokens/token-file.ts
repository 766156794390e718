/**
 * Parses `auth-token-file`, which has one token per line:
 *
 *     # name      may          token, or its SHA-256
 *     grafana     read         sha256:2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b
 *     deploy      read,admin   6b1f0e2c...
 *     shop        user=shop    sha256:...
 *
 * A name may appear on several lines, so that an old and a new token are both valid during a rotation. Errors give the
 * line number, never a token.
 */
import { hash } from "node:crypto";
import type { Stats } from "node:fs";
import { bearerToken } from "../../../config/kinds/value-kinds.ts";
import { decodeText, readFileBytes, secretOf } from "../../../platform/files/index.ts";
import { digestOf, TOKEN_SCOPES, type Token, type TokenRights, type TokenScope } from "./token.ts";
import type { NodeConfig } from "../../../config/node-config.ts";

export const TOKEN_FILE_LIMITS = { bytesMax: 262_144, tokensMax: 1000 } as const;

/** The name of the `auth-token` setting's token, which a file may not use. */
export const SETTING_TOKEN_NAME = "auth-token";

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
const DIGEST = /^sha256:([0-9a-f]{64})$/i;
const USER = /^user=(.+)$/;
const GROUP_OR_OTHERS_WRITE = 0o022;
const OTHERS_READ = 0o004;

export interface TokenFile {
  readonly tokens: readonly Token[];
  /** A hash of the file's contents. */
  readonly digest: string;
  /** Whether the file is world-readable. */
  readonly isOpenToOthers: boolean;
}

export class TokenFileError extends Error {
  override readonly name: string = "TokenFileError";
}

/**
 * Reuses the tokens of `before` if the contents are unchanged, because parsing a thousand tokens blocks the event loop.
 * @throws TextFileError or TokenFileError, naming the setting, the file and the line
 */
export async function readTokenFile(
  path: string,
  before: TokenFile | null = null,
): Promise<TokenFile> {
  const name = `auth-token-file ${path}`;
  const check = ({ mode }: Stats): void => {
    if ((mode & GROUP_OR_OTHERS_WRITE) === 0) return;
    throw new TokenFileError(`${name} is writable by users other than its owner; chmod 600 it`);
  };
  const { bytesMax } = TOKEN_FILE_LIMITS;
  const { bytes, mode } = await readFileBytes(path, { bytesMax, name, check });
  try {
    const digest = hash("sha256", bytes);
    const tokens =
      digest === before?.digest ? before.tokens : parseTokens(decodeText(bytes, name), name);
    return { tokens, digest, isOpenToOthers: (mode & OTHERS_READ) !== 0 };
  } finally {
    bytes.fill(0);
  }
}

/** For CONFIG SET: why the file would be rejected, or null. */
export async function tokenFileProblem({
  authTokenFile,
}: Pick<NodeConfig, "authTokenFile">): Promise<string | null> {
  try {
    if (authTokenFile !== null) await readTokenFile(authTokenFile);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** @throws TokenFileError */
export function parseTokens(text: string, name: string): readonly Token[] {
  const tokens = new Map<string, Token>();
  for (const [index, line] of text.split("\n").entries()) {
    const words = line.split(/\s+/).filter((word) => word !== "");
    if (words.length === 0 || words[0].startsWith("#")) continue;
    const invalid = (problem: string): Error =>
      new TokenFileError(`${name}, line ${index + 1}: ${problem}`);
    const token = parseLine(words);
    if (typeof token === "string") throw invalid(token);
    const hex = token.digest.toHex();
    if (tokens.has(hex)) throw invalid("the same token appears on an earlier line");
    const { tokensMax } = TOKEN_FILE_LIMITS;
    if (tokens.size >= tokensMax) throw invalid(`there are more than ${tokensMax} tokens`);
    tokens.set(hex, token);
  }
  return [...tokens.values()];
}

/** Returns the token, or an error message. */
function parseLine(words: readonly string[]): Token | string {
  const [name, rightsText, secret] = words;
  if (words.length !== 3) {
    return "each line needs a name, permissions and the token: `deploy read,admin sha256:...`";
  }
  if (!NAME.test(name)) return "the name has to be letters, digits, '.', '_' and '-', at most 64";
  if (name === SETTING_TOKEN_NAME)
    return `"${name}" is reserved for the auth-token setting; choose another name`;
  const rights = parseRights(rightsText);
  if (typeof rights === "string") return rights;
  const digest = DIGEST.exec(secret)?.[1];
  if (digest !== undefined) return { name, rights, digest: Buffer.from(digest, "hex") };
  if (/^sha256:/i.test(secret)) return "sha256: must be followed by 64 hexadecimal digits";
  const { doubt } = secretOf(secret, "");
  if (doubt !== null) return `it ${doubt.reason}; ${doubt.fix}`;
  const parsed = bearerToken.parse(secret);
  return parsed.ok
    ? { name, rights, digest: digestOf(secret) }
    : parsed.problem.replace("argument", "the token");
}

function parseRights(text: string): TokenRights | string {
  const user = USER.exec(text)?.[1];
  // User names are byte strings.
  if (user !== undefined) return { kind: "user", user: Buffer.from(user).toString("latin1") };
  const words = text.split(",");
  const scopes = words.filter((word): word is TokenScope =>
    (TOKEN_SCOPES as readonly string[]).includes(word),
  );
  return scopes.length === words.length
    ? { kind: "scopes", scopes: new Set(scopes) }
    : `a token's permissions are ${TOKEN_SCOPES.join(", ")} (separated by commas), or ` +
        "user=<name>";
}

/** Names and rights for the audit log, without the secrets. */
export function describeTokens(tokens: readonly Token[]): string {
  return tokens
    .map(({ name, rights }) =>
      rights.kind === "user"
        ? `${name} user=${rights.user}`
        : `${name} ${[...rights.scopes].join()}`,
    )
    .join("; ");
}
