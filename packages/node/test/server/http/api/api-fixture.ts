/** The HTTP API with real tokens, throttle and users, on a fake node. A test chooses the clients' address. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { AuditOff } from "../../../../src/security/audit/audit-service.ts";
import type { AuditEvent } from "../../../../src/security/audit/audit-trail.ts";
import { createApi, type HandleRequest } from "../../../../src/server/http/api/api-server.ts";
import { SemanticCacheCounts } from "../../../../src/server/http/semantic-cache/cache-counts.ts";
import { SemanticCacheService } from "../../../../src/server/http/semantic-cache/cache-service.ts";
import { HttpRefusals } from "../../../../src/server/http/counters.ts";
import { ConsoleSessions } from "../../../../src/server/http/console/sessions.ts";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import {
  TokenRegistry,
  type TokenSettings,
} from "../../../../src/server/http/tokens/token-registry.ts";
import {
  semanticCacheBackend,
  consoleBackend,
  consoleData,
} from "../../../../src/app/startup/wiring/http-backends.ts";
import {
  AuthThrottle,
  THROTTLE_SETTINGS_DEFAULT,
} from "../../../../src/security/authentication/auth-throttle.ts";
import { collectingLogger } from "../../redis/support/test-logger.ts";
import { ScannedCache } from "../semantic-cache/scanning-cache-index.ts";
import { openTestServer, type TestServer } from "../../redis/support/test-server.ts";

class CollectingAudit extends AuditOff {
  readonly events: AuditEvent[] = [];
  blocked: string | null = null;

  override record(event?: AuditEvent): void {
    if (event !== undefined) this.events.push(event);
  }

  override refusal(): string | null {
    return this.blocked;
  }
}

export interface AskOptions {
  readonly method?: "GET" | "POST" | "DELETE" | "HEAD";
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
}

export class ApiFixture {
  /** The client address that the server sees. */
  address = "127.0.0.1";
  /** The clock of the throttle, the rate limit and the token file. */
  nowMs = 1000;
  /** The delays that the throttle imposed. */
  readonly waits: number[] = [];
  readonly settings: { -readonly [Name in keyof TokenSettings]: TokenSettings[Name] };
  readonly audit: CollectingAudit = new CollectingAudit();
  readonly refusals: HttpRefusals = new HttpRefusals();
  readonly warnings: string[] = [];
  /** The error with which the leader's confirmation of a read (ReadIndex) fails, or null. */
  confirmation: string | null = null;
  answers!: ScannedCache;
  readonly answerCounts: SemanticCacheCounts = new SemanticCacheCounts();
  handle!: HandleRequest;
  resp!: TestServer;
  tokens!: TokenRegistry;
  #http!: Server;

  private constructor(settings: Partial<TokenSettings>) {
    this.settings = { authToken: "", authTokenFile: null, ...settings };
  }

  static async open(settings: Partial<TokenSettings> = {}): Promise<ApiFixture> {
    const api = new ApiFixture(settings);
    try {
      await api.#open();
    } catch (error) {
      await api.resp.stop();
      throw error;
    }
    return api;
  }

  async #open(): Promise<void> {
    const { audit } = this;
    const monotonicNowMs = (): number => this.nowMs;
    this.resp = await openTestServer();
    this.tokens = await TokenRegistry.open({
      settings: () => this.settings,
      audit,
      logger: collectingLogger(this.warnings),
      monotonicNowMs,
    });
    const { replica } = this.resp;
    replica.confirmRead = (done) => void setImmediate(() => done(this.confirmation));
    this.answers = new ScannedCache(replica);
    const sessions = new ConsoleSessions("0123456789", monotonicNowMs);
    this.handle = await createApi({
      node: {
        server: this.resp.server,
        audit,
        dataDirectory: "/var/lib/ferrite",
        snapshotsTaken: () => 0,
        takeSnapshot: (done) => done({ ok: false, errorText: "the disk is full" }),
        reloadFiles: () => Promise.resolve({ certificates: [], refusals: [] }),
        answers: new SemanticCacheService({
          view: this.answers,
          backend: semanticCacheBackend(this.resp.server),
          nowMs: () => this.resp.clock.nowMs(),
          counts: this.answerCounts,
        }),
        console: {
          backend: consoleBackend(this.resp.server),
          sessions,
          data: () => consoleData(this.resp.server),
        },
        drain: { isDraining: true, begin: () => Promise.resolve(), end: () => false },
      },
      gate: {
        tokens: this.tokens,
        sessions,
        throttle: new AuthThrottle(THROTTLE_SETTINGS_DEFAULT),
        access: this.resp.access.view,
        audit,
        refusals: this.refusals,
        requestsPerSecondMax: HTTP_LIMITS.requestsPerSecondMax,
        monotonicNowMs,
        sleep: (ms) => {
          this.waits.push(ms);
          this.nowMs += ms;
          return Promise.resolve();
        },
      },
      onError: (error) => this.warnings.push(String(error)),
    });
    this.#http = createServer((request, response) => {
      Object.defineProperty(request.socket, "remoteAddress", {
        value: this.address,
        configurable: true,
      });
      this.handle(request, response);
    });
    this.#http.listen(0, "127.0.0.1");
    await once(this.#http, "listening");
  }

  get port(): number {
    return (this.#http.address() as AddressInfo).port;
  }

  /** Returns the status and the parsed body. */
  async ask(path: string, options: AskOptions = {}): Promise<[number, unknown]> {
    const answer = await this.fetch(path, options);
    const text = await answer.text();
    return [answer.status, text === "" ? null : JSON.parse(text)];
  }

  fetch(path: string, options: AskOptions = {}): Promise<Response> {
    const { method = "GET", token, headers, body } = options;
    return fetch(`http://127.0.0.1:${this.port}${path}`, {
      method,
      headers: { ...(token === undefined ? {} : { authorization: `Bearer ${token}` }), ...headers },
      ...(body === undefined ? {} : { body }),
    });
  }

  async close(): Promise<void> {
    this.#http.closeAllConnections();
    this.#http.close();
    await once(this.#http, "close");
    await this.resp.stop();
  }
}
