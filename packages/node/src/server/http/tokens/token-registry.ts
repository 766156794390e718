/**
 * The valid tokens: that of `auth-token` and those in `auth-token-file`. The file is reread on a request if a second
 * has passed, so an idle node does nothing. An invalid or missing file is logged and leaves the previous tokens in
 * force, so that a typo neither opens the node nor locks everyone out.
 */
import { timingSafeEqual, hash, randomBytes } from "node:crypto";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { tokensChanged } from "../../../security/audit/events.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { describeTokens, readTokenFile, SETTING_TOKEN_NAME, type TokenFile } from "./token-file.ts";
import { digestOf, TOKEN_SCOPES, type Token } from "./token.ts";

/** How long the file's contents are cached. */
export const TOKEN_FILE_AGE_MS_MAX = 1000;
/** Requests wait only this long for the file, so that a hung disk does not lock out operators. */
const READING_MS_MAX = 1000;

export type TokenSettings = Pick<NodeConfig, "authToken" | "authTokenFile">;

export interface TokenRegistryOptions {
  readonly settings: () => TokenSettings;
  readonly audit: Pick<AuditTrail, "record">;
  readonly logger: ServerLogger;
  readonly monotonicNowMs: () => number;
}

export class TokenRegistry {
  readonly #options: TokenRegistryOptions;
  #ofFile: readonly Token[] = [];
  /** The file's tokens by `#keyOf`. */
  #filed = new Map<string, Token>();
  readonly #secret = randomBytes(16);
  #ofSetting: { readonly text: string; readonly token: Token } | null = null;
  #lookedAtMs = -Infinity;
  #looking: Promise<void> | null = null;
  /** Why the file was rejected, or null. */
  refusal: string | null = null;
  /** The last valid file. */
  #file: TokenFile | null = null;

  private constructor(options: TokenRegistryOptions) {
    this.#options = options;
  }

  /** @throws TextFileError or TokenFileError for an invalid file, which prevents the start */
  static async open(options: TokenRegistryOptions): Promise<TokenRegistry> {
    const registry = new TokenRegistry(options);
    const { authTokenFile } = options.settings();
    if (authTokenFile !== null) registry.#adopt(await registry.#read(authTokenFile));
    return registry;
  }

  /** Whether tokens are required. An empty file counts, and admits no one. */
  get isConfigured(): boolean {
    const { authToken, authTokenFile } = this.#options.settings();
    return authToken !== "" || authTokenFile !== null;
  }

  /** Await this before `find`, to reread the file if needed. Never rejects. */
  async refresh(): Promise<void> {
    const ageMs = this.#options.monotonicNowMs() - this.#lookedAtMs;
    if (ageMs >= TOKEN_FILE_AGE_MS_MAX || this.#looking !== null) await this.#lookInTime();
  }

  find(digest: Uint8Array): Token | null {
    const { authTokenFile } = this.#options.settings();
    const hasFile = authTokenFile !== null && this.#filed.size > 0;
    const ofFile = hasFile ? this.#filed.get(this.#keyOf(digest)) : null;
    const ofSetting = this.#settingToken();
    const isOfSetting = ofSetting !== null && timingSafeEqual(ofSetting.digest, digest);
    return ofFile ?? (isOfSetting ? ofSetting : null);
  }

  /** Reads the file now. Never rejects; errors are logged. */
  look(): Promise<void> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = null;
    });
    return this.#looking;
  }

  /** Keys are hashed with a random secret, so the time of a lookup does not reveal how near a guess was. */
  #keyOf(digest: Uint8Array): string {
    return hash("sha256", Buffer.concat([this.#secret, digest]), "base64");
  }

  #settingToken(): Token | null {
    const { authToken: text } = this.#options.settings();
    if (text === "") return null;
    if (this.#ofSetting?.text !== text) {
      const rights = { kind: "scopes", scopes: new Set(TOKEN_SCOPES) } as const;
      const token = { name: SETTING_TOKEN_NAME, digest: digestOf(text), rights };
      this.#ofSetting = { text, token };
    }
    return this.#ofSetting.token;
  }

  async #lookInTime(): Promise<void> {
    const time = Promise.withResolvers<void>();
    const timer = setTimeout(time.resolve, READING_MS_MAX);
    await Promise.race([this.look(), time.promise]);
    clearTimeout(timer);
  }

  async #look(): Promise<void> {
    const { authTokenFile } = this.#options.settings();
    try {
      if (authTokenFile === null) this.#adopt([]);
      else this.#take(await this.#read(authTokenFile));
    } catch (error) {
      this.#refuse((error as Error).message);
    }
    this.#lookedAtMs = this.#options.monotonicNowMs();
  }

  async #read(path: string): Promise<readonly Token[]> {
    const file = await readTokenFile(path, this.#file);
    if (file.isOpenToOthers && this.#file?.isOpenToOthers !== true) {
      this.#options.logger.warn(
        { file: path },
        "every user of this machine can read the HTTP tokens: chmod 600",
      );
    }
    this.#file = file;
    return file.tokens;
  }

  #take(tokens: readonly Token[]): void {
    const wasRefused = this.refusal !== null;
    const before = this.#ofFile;
    this.#adopt(tokens);
    if (!wasRefused && isSame(before, tokens)) return;
    this.#options.logger.info({ tokens: tokens.length }, "reloaded the HTTP tokens");
    const event = { before: describeTokens(before), after: describeTokens(tokens) };
    this.#options.audit.record(tokensChanged(event));
  }

  #adopt(tokens: readonly Token[]): void {
    this.refusal = null;
    if (tokens !== this.#ofFile)
      this.#filed = new Map(tokens.map((token) => [this.#keyOf(token.digest), token]));
    this.#ofFile = tokens;
    this.#lookedAtMs = this.#options.monotonicNowMs();
  }

  #refuse(reason: string): void {
    if (this.refusal === reason) return;
    this.refusal = reason;
    this.#options.logger.error(
      { reason },
      "could not reload the HTTP tokens; the previous ones remain in use",
    );
    const before = describeTokens(this.#ofFile);
    this.#options.audit.record(tokensChanged({ before, after: before, refusal: reason }));
  }
}

function isSame(before: readonly Token[], after: readonly Token[]): boolean {
  const print = (tokens: readonly Token[]): string =>
    JSON.stringify([describeTokens(tokens), tokens.map(({ digest }) => Buffer.from(digest))]);
  return before === after || print(before) === print(after);
}
