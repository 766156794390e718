/**
 * Authenticates and authorizes a request before its body is read:
 *
 *   cross-origin? --> token: throttle, compare ---> permitted? --> rate limit --> route
 *                 |-> console session -----------^
 *                 |-> no token configured: local clients, as the default user if it needs no password
 *                 '-> password for a console login: checked by the route
 *
 * Failed authentication and denied requests are audited, with the token's name if there is one.
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { auditEnds } from "../../../security/audit/audit-client.ts";
import { authenticationRefused, commandDenied } from "../../../security/audit/events.ts";
import type { AccessService } from "../../../security/authorization/access-service.ts";
import {
  addressGroup,
  isLocalOrigin,
  originOfAddress,
} from "../../../security/authentication/client-origin.ts";
import {
  hostOf,
  tcpEndpoints,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import { admission, DEFAULT_USER_NAME } from "../../../security/authentication/protected-mode.ts";
import { keepConnection } from "../connection-slots.ts";
import type { HttpRefusals } from "../counters.ts";
import { digestOf, type Token, type TokenRights } from "../tokens/token.ts";
import { passwordProof, type Proof } from "../console/login.ts";
import type { ConsoleSessions } from "../console/sessions.ts";
import type { Caller, RouteRights } from "./route.ts";
import { HttpError } from "../http-error.ts";
import { FixedWindowCounter } from "../../../platform/os/fixed-window-counter.ts";
import { LRUCache } from "lru-cache";
import type { AuthThrottle } from "../../../security/authentication/auth-throttle.ts";
import { HTTP_LIMITS } from "../limits.ts";
import type { TokenRegistry } from "../tokens/token-registry.ts";

export interface GateOptions {
  readonly tokens: TokenRegistry;
  readonly throttle: AuthThrottle;
  readonly monotonicNowMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  readonly sessions: ConsoleSessions;
  readonly access: Pick<AccessService, "users" | "refusalOf">;
  readonly audit: Pick<AuditTrail, "record">;
  /** Counters that the gate increments. */
  readonly refusals: HttpRefusals;
  readonly requestsPerSecondMax: number;
}

/** The only route that accepts a password. */
export const LOGIN_PATH = "/console/login";
/** The page asks here whether it needs a login, so a request without credentials is not recorded as a failure. */
export const SESSION_PATH = "/console/session";
/** The header in which the console's page names the user that it shows. All tabs of a browser share one cookie. */
const IDENTITY = "console-identity";
const BEARER = /^Bearer +(\S.*)$/i;
/** The message for any bad token, as in ferrocache, the semantic cache server whose API this one follows. */
const UNAUTHORIZED = "unauthorized";

export class Gate {
  readonly #options: GateOptions;
  readonly #rate = new FixedWindowCounter();
  /** The digest of each connection's last valid token. */
  readonly #loggedIn = new WeakMap<Socket, Buffer>();
  /** Base64 digests of wrong tokens. */
  readonly #wrong = new LRUCache<string, true>({ max: HTTP_LIMITS.wrongTokensMax });
  /** Caches the addresses of keep-alive connections. */
  readonly #ends = new WeakMap<Socket, ClientEndpoints & { readonly of: string | undefined }>();

  constructor(options: GateOptions) {
    this.#options = options;
  }

  /** `route` is null for an unknown path. @throws HttpError */
  async admit(
    incoming: IncomingMessage,
    response: ServerResponse,
    route: (RouteRights & { readonly path: string }) | null,
  ): Promise<Caller> {
    const { headers, socket } = incoming;
    const ends = this.#endsOf(socket);
    if (ends === null) throw new HttpError(400, "the client has disconnected");
    const tls = socket instanceof TLSSocket ? { certificate: null } : null;
    const anonymous: Caller = {
      client: auditEnds(ends, tls),
      request: requestOf(incoming, route),
      // Requests through a local proxy count as remote, so that password and token guessing is throttled.
      from: {
        ends: isMeantForThisMachine(headers) ? ends : { ...ends, origin: "remote" },
        isTls: tls !== null,
      },
      rights: null,
      proof: null,
      session: null,
    };
    if (isOfForeignPage(headers)) {
      throw this.#denied("foreignPage", anonymous, "cross-origin requests are not allowed");
    }
    const isLogin = route?.path === LOGIN_PATH;
    const caller =
      !isLogin && this.#showsSession(headers)
        ? await this.#sessionOf(incoming, anonymous)
        : await this.#proven(incoming, anonymous, isLogin);
    if (caller.rights !== null) keepConnection(response);
    if (route !== null && caller.rights !== null) this.#checkRights(caller.rights, route, caller);
    if (route?.runsCommands === true) return caller;
    const { requestsPerSecondMax, monotonicNowMs } = this.#options;
    if (!this.#rate.take(requestsPerSecondMax, monotonicNowMs(), rateKey(caller))) {
      this.#options.refusals.rate++;
      const text = `more than ${requestsPerSecondMax} requests in this second`;
      throw new HttpError(429, text, { "retry-after": "1" });
    }
    return caller;
  }

  /** Returns null if the client has disconnected. */
  #endsOf(socket: Socket): ClientEndpoints | null {
    const { remoteAddress } = socket;
    const known = this.#ends.get(socket);
    if (known !== undefined && known.of === remoteAddress) return known;
    const ends = tcpEndpoints(socket);
    if (ends !== null) this.#ends.set(socket, { ...ends, of: remoteAddress });
    return ends;
  }

  /** An Authorization header takes precedence over the cookie. */
  #showsSession(headers: IncomingHttpHeaders): boolean {
    if (headers.authorization !== undefined) return false;
    return headers[IDENTITY] !== undefined || this.#options.sessions.isShown(headers);
  }

  /** Browsers send the cookie automatically, so the request must come from the console's own page. */
  async #sessionOf({ headers, method }: IncomingMessage, anonymous: Caller): Promise<Caller> {
    if (!isOfOwnPage(headers, method)) {
      const text = "only the console's own page may use its session";
      throw this.#denied("foreignPage", anonymous, text);
    }
    const { sessions, tokens } = this.#options;
    await tokens.refresh();
    const session = sessions.find(headers);
    const rights = session?.rights(tokens) ?? null;
    // Not throttled: a 256-bit secret cannot be guessed, so the session has simply ended.
    if (session === null || rights === null) {
      const forget = { "set-cookie": sessions.close(session) };
      throw new HttpError(401, "the session has ended", forget);
    }
    if ((headers[IDENTITY] ?? session.identity) !== session.identity) {
      throw new HttpError(401, "another user has logged in with this browser");
    }
    return { ...anonymous, client: session.auditClient(anonymous.client), session, rights };
  }

  async #proven(incoming: IncomingMessage, anonymous: Caller, isLogin: boolean): Promise<Caller> {
    const password = isLogin ? passwordProof(incoming.headers.authorization) : null;
    if (password !== null) return { ...anonymous, proof: password };
    const isOpen = !this.#options.tokens.isConfigured;
    const token = isOpen ? null : await this.#tokenOf(incoming, anonymous);
    if (isOpen) this.#checkLocal(incoming, anonymous);
    const rights = token?.rights ?? ({ kind: "user", user: DEFAULT_USER_NAME } as const);
    const user = rights.kind === "user" ? rights.user : null;
    const proof: Proof = token === null ? { kind: "here" } : { kind: "token", token };
    const client = { ...anonymous.client, name: token?.name ?? "", user };
    return { ...anonymous, client, rights, proof };
  }

  async #tokenOf(incoming: IncomingMessage, anonymous: Caller): Promise<Token> {
    const shown = BEARER.exec(incoming.headers.authorization ?? "")?.[1];
    if (isSessionProbe(incoming, anonymous)) throw challenge(UNAUTHORIZED);
    if (shown === undefined) throw this.#unauthorized(anonymous, "no token");
    const { tokens } = this.#options;
    const { socket } = incoming;
    const digest = digestOf(shown.trimEnd());
    // Refresh before the throttle, which counts a pending attempt as a failure, and many may arrive at once.
    await tokens.refresh();
    const token = isLocalOrigin(anonymous.from.ends.origin)
      ? tokens.find(digest)
      : await this.#throttled(digest, socket, anonymous);
    if (token === null) throw this.#unauthorized(anonymous, "no such token");
    return token;
  }

  /**
   * Throttles token guessing like password guessing, with each token counted as a separate user. Every HTTP request
   * carries a token, and behind a load balancer all share one address. So two cases that are not guesses neither count
   * as failures of that address nor are delayed by its failures:
   *
   *   the connection repeats its last valid token    it is logged in, like a RESP client
   *   the token is already known to be wrong         an application with an old token, which is throttled separately
   *
   * Any other token ends the connection's login, so a guess through a shared proxy connection is always throttled.
   */
  async #throttled(digest: Buffer, socket: Socket, anonymous: Caller): Promise<Token | null> {
    const { tokens, throttle, monotonicNowMs, sleep } = this.#options;
    const known = this.#loggedIn.get(socket)?.equals(digest) === true ? tokens.find(digest) : null;
    if (known !== null) return known;
    this.#loggedIn.delete(socket);
    const name = digest.toString("base64");
    const address = addressGroup(hostOf(anonymous.from.ends.address));
    const counted = this.#wrong.has(name) ? `${address} again` : address;
    const admitted = throttle.admit(`token ${name}`, counted, monotonicNowMs());
    if (admitted?.kind === "refused") {
      this.#options.refusals.throttled++;
      this.#recordRefusal(anonymous, "throttled");
      const seconds = Math.max(Math.ceil(admitted.retryAfterMs / 1000), 1);
      const text = `too many wrong tokens, try again in ${seconds} s`;
      throw new HttpError(429, text, { "retry-after": String(seconds) });
    }
    if (admitted !== null && admitted.waitMs > 0) {
      await sleep(admitted.waitMs);
      await tokens.refresh();
    }
    const token = tokens.find(digest);
    if (admitted !== null) {
      throttle.settle(admitted.ticket, token === null ? "failure" : "success", monotonicNowMs());
    }
    this.#wrong.delete(name);
    if (token === null) this.#wrong.set(name, true);
    else this.#loggedIn.set(socket, digest);
    return token;
  }

  /** With no token configured, admits only local clients that RESP would admit without a password. */
  #checkLocal(incoming: IncomingMessage, anonymous: Caller): void {
    // A request that is proxied or names another host counts as remote.
    const { origin } = anonymous.from.ends;
    const isProbe = isSessionProbe(incoming, anonymous);
    if (!isLocalOrigin(origin)) {
      const text =
        "no token is set, so only local clients that use the host name localhost are served; " +
        "set auth-token or auth-token-file";
      throw isProbe ? new HttpError(403, text) : this.#denied("token", anonymous, text);
    }
    // Always checks as if in protected mode: turning that off opens the RESP port, not this one.
    if (admission(origin, this.#options.access.users(), true) === "implicitDefault") return;
    const reason = "the default user needs a password, and no token is set";
    const text = `${reason}; set auth-token or auth-token-file`;
    throw isProbe ? challenge(text) : this.#unauthorized(anonymous, reason, text);
  }

  #checkRights(who: TokenRights, route: RouteRights, caller: Caller): void {
    const { scopes, command, runsCommands } = route;
    if (command === null) return;
    if (who.kind === "scopes") {
      if (scopes.length === 0 || scopes.some((scope) => who.scopes.has(scope))) return;
      throw this.#denied("rights", caller, `this token lacks the scope ${scopes.join(" or ")}`);
    }
    if (runsCommands === true) return;
    const refusal = this.#options.access.refusalOf(who.user, command);
    if (refusal === null) return;
    const { kind, errorText } = refusal;
    if (kind === "denied") throw this.#denied("rights", caller, errorText);
    if (kind === "nobody") throw this.#unauthorized(caller, "the token's user cannot be used");
    this.#options.refusals[kind === "tooFast" ? "rate" : "unavailable"]++;
    throw kind === "tooFast"
      ? new HttpError(429, errorText, { "retry-after": "1" })
      : new HttpError(503, errorText);
  }

  /** Records and returns a 403. */
  #denied(kind: keyof HttpRefusals, { client, request }: Caller, text: string): HttpError {
    this.#options.refusals[kind]++;
    const denial = { kind: "command", command: request, reason: text } as const;
    this.#options.audit.record(commandDenied(client, denial));
    return new HttpError(403, text);
  }

  /** Records and returns a 401. `reason` goes only to the audit log; the client gets `text`. */
  #unauthorized(caller: Caller, reason: string, text: string = UNAUTHORIZED): HttpError {
    this.#options.refusals.token++;
    this.#recordRefusal(caller, reason);
    return challenge(text);
  }

  #recordRefusal({ client }: Caller, reason: string): void {
    const user = client.user ?? "";
    this.#options.audit.record(authenticationRefused(client, { user, method: "token", reason }));
  }
}

function challenge(text: string): HttpError {
  return new HttpError(401, text, { "www-authenticate": "Bearer" });
}

function isSessionProbe({ headers }: IncomingMessage, { request }: Caller): boolean {
  return request === `GET ${SESSION_PATH}` && headers.authorization === undefined;
}

/**
 * The rate limit's bucket. Login attempts have their own, so that they cannot use up the limit of an authenticated
 * client.
 */
function rateKey({ client, proof }: Caller): string {
  if (proof?.kind === "password") return `login ${hostOf(client.address)}`;
  return client.id === 0 ? `token ${client.name}` : `client ${client.id}`;
}

/** Uses the route's path, never the URL as sent, which might contain a token by mistake. */
function requestOf({ method }: IncomingMessage, route: { readonly path: string } | null): string {
  return route === null ? `${method} (no route)` : `${method} ${route.path}`;
}

/** Headers that mark a proxied request. */
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-real-ip"] as const;

/**
 * Whether a page from another origin made the request. A page can forge neither Origin nor Host; DNS rebinding is
 * caught by `isMeantForThisMachine`.
 */
function isOfForeignPage({ origin, host }: IncomingHttpHeaders): boolean {
  return (
    origin !== undefined && (host === undefined || URL.parse(origin)?.host !== urlOf(host)?.host)
  );
}

/**
 * Whether the console's own page made the request. Other ports of the host are the same site and get the cookie too, so
 * Sec-Fetch-Site must be same-origin if present, and a request that changes state must have an Origin.
 */
function isOfOwnPage(headers: IncomingHttpHeaders, method: string | undefined): boolean {
  const site = headers["sec-fetch-site"];
  if (site !== undefined && site !== "same-origin") return false;
  return method === "GET" || method === "HEAD" || headers.origin !== undefined;
}

/**
 * Whether a loopback request is not proxied and names this machine as its host. Otherwise a proxy, or a web page that
 * uses DNS rebinding, would get the rights of a local client.
 */
function isMeantForThisMachine(headers: IncomingHttpHeaders): boolean {
  if (FORWARDED.some((name) => headers[name] !== undefined)) return false;
  const host = headers.host ?? "";
  if (host !== lastHost.text) lastHost = { text: host, isThisMachine: isThisMachine(host) };
  return lastHost.isThisMachine;
}

/** Caches the last result, as clients keep sending the same Host. */
let lastHost = { text: "", isThisMachine: false };

function isThisMachine(host: string): boolean {
  const name = urlOf(host)?.hostname ?? "";
  const isLocalName = name === "localhost" || name.endsWith(".localhost");
  return isLocalName || originOfAddress(name.replace(/^\[(.*)\]$/, "$1")) === "loopback";
}

function urlOf(host: string): URL | null {
  return URL.parse(`http://${host}`);
}
