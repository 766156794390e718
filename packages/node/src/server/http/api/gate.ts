/**
 * Who may ask. In this order, before a byte of the body is read:
 *
 *   made by a foreign web page? --> token: throttle, compare ---> may it do that? --> rate --> the route
 *                                |-> session of the console --^
 *                                |-> none is set: this machine, as the default user while that needs no password
 *                                '-> a password, to log in at the console: looked at by the route
 *
 * Whatever is refused is in the trail with the token's name, or with none.
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { AuditTrail } from "../../../security/audit/audit-trail.ts";
import { auditEnds } from "../../../security/audit/audit-client.ts";
import { authenticationRefused, commandDenied } from "../../../security/audit/events.ts";
import type { AccessView } from "../../../engine/commands/views/access-view.ts";
import {
  addressGroup,
  isLocalOrigin,
  originOfAddress,
} from "../../../security/authentication/client-origin.ts";
import { hostOf, tcpEnds, type ClientEnds } from "../../../security/authentication/client-ends.ts";
import { admission, DEFAULT_USER_NAME } from "../../../security/authentication/protected-mode.ts";
import { keepConnection } from "../connection-places.ts";
import type { HttpRefusals } from "../counters.ts";
import { digestOf, type Token, type TokenRights } from "../tokens/token.ts";
import { passwordProof, type Proof } from "../console/login.ts";
import type { SessionBook } from "../console/session-book.ts";
import type { Caller } from "./caller.ts";
import { HttpError } from "../http-error.ts";
import { FixedWindowCounter } from "../../../platform/os/fixed-window-counter.ts";
import type { RouteRights } from "./route.ts";
import { TokenGuesses, type GuessesOptions } from "./token-guesses.ts";

export interface GateOptions extends GuessesOptions {
  readonly sessions: SessionBook;
  readonly access: Pick<AccessView, "users" | "refusalOf">;
  readonly audit: Pick<AuditTrail, "record">;
  /** Counted up here. */
  readonly refusals: HttpRefusals;
  readonly requestsPerSecondMax: number;
}

/** Where a password may be shown. */
export const LOGIN_PATH = "/console/login";
const BEARER = /^Bearer +(\S.*)$/i;
/** ferrocache's words for every token that is not right. */
const UNAUTHORIZED = "unauthorized";

export class Gate {
  readonly #options: GateOptions;
  readonly #rate = new FixedWindowCounter();
  readonly #guesses: TokenGuesses;
  /** Of connections that are kept. */
  readonly #ends = new WeakMap<Socket, ClientEnds & { readonly of: string | undefined }>();

  constructor(options: GateOptions) {
    this.#options = options;
    this.#guesses = new TokenGuesses(options);
  }

  /** `route`: null where there is none. @throws HttpError */
  async admit(
    incoming: IncomingMessage,
    response: ServerResponse,
    route: (RouteRights & { readonly path: string }) | null,
  ): Promise<Caller> {
    const { headers, socket } = incoming;
    const ends = this.#endsOf(socket);
    if (ends === null) throw new HttpError(400, "the client has disconnected");
    const tls = socket instanceof TLSSocket ? { certificate: null } : null;
    const stranger: Caller = {
      client: auditEnds(ends, tls),
      request: requestOf(incoming, route),
      // Through a proxy on this machine others come: passwords and tokens that they guess are slowed down.
      from: {
        ends: isMeantForThisMachine(headers) ? ends : { ...ends, origin: "remote" },
        isTls: tls !== null,
      },
      rights: null,
      proof: null,
      session: null,
    };
    if (isOfForeignPage(headers)) {
      throw this.#denied("foreignPage", stranger, "cross-origin requests are not allowed");
    }
    const isLogin = route?.path === LOGIN_PATH;
    const caller =
      !isLogin && this.#showsSession(headers)
        ? await this.#sessionOf(incoming, stranger)
        : await this.#proven(incoming, ends, { stranger, isLogin });
    if (caller.rights !== null) keepConnection(response);
    if (route !== null && caller.rights !== null) this.#checkRights(caller.rights, route, caller);
    if (route?.runsCommands === true) return caller;
    if (
      !this.#rate.take(
        this.#options.requestsPerSecondMax,
        this.#options.monotonicNowMs(),
        rateKey(caller),
      )
    ) {
      this.#options.refusals.rate++;
      const text = `more than ${this.#options.requestsPerSecondMax} requests in this second`;
      throw new HttpError(429, text, { "retry-after": "1" });
    }
    return caller;
  }

  /** Null: the client has gone. */
  #endsOf(socket: Socket): ClientEnds | null {
    const { remoteAddress } = socket;
    const known = this.#ends.get(socket);
    if (known !== undefined && known.of === remoteAddress) return known;
    const ends = tcpEnds(socket);
    if (ends !== null) this.#ends.set(socket, { ...ends, of: remoteAddress });
    return ends;
  }

  /** Who shows a token is not asked for a cookie. */
  #showsSession(headers: IncomingHttpHeaders): boolean {
    return headers.authorization === undefined && this.#options.sessions.isShown(headers);
  }

  /** A browser sends the cookie by itself: so it has to say that our own page asks. */
  async #sessionOf({ headers, method }: IncomingMessage, stranger: Caller): Promise<Caller> {
    if (!isOfOwnPage(headers, method)) {
      throw this.#denied(
        "foreignPage",
        stranger,
        "only the console's own page may use its session",
      );
    }
    const { sessions, tokens } = this.#options;
    await tokens.refresh();
    const session = sessions.find(headers);
    const rights = session?.rights(tokens) ?? null;
    // No guess: nobody finds a secret of 256 bits. It has ended.
    if (session === null || rights === null) {
      const forget = { "set-cookie": sessions.close(session) };
      throw new HttpError(401, "the session has ended", forget);
    }
    return { ...stranger, client: session.auditClient(stranger.client), session, rights };
  }

  async #proven(
    incoming: IncomingMessage,
    ends: ClientEnds,
    { stranger, isLogin }: { readonly stranger: Caller; readonly isLogin: boolean },
  ): Promise<Caller> {
    const password = isLogin ? passwordProof(incoming.headers.authorization) : null;
    if (password !== null) return { ...stranger, proof: password };
    const isOpen = !this.#options.tokens.isConfigured;
    const token = isOpen ? null : await this.#tokenOf(incoming, ends, stranger);
    if (isOpen) this.#checkLocal(incoming, ends, stranger);
    const rights = token?.rights ?? ({ kind: "user", user: DEFAULT_USER_NAME } as const);
    const user = rights.kind === "user" ? rights.user : null;
    const proof: Proof = token === null ? { kind: "here" } : { kind: "token", token };
    const client = { ...stranger.client, name: token?.name ?? "", user };
    return { ...stranger, client, rights, proof };
  }

  async #tokenOf(incoming: IncomingMessage, ends: ClientEnds, stranger: Caller): Promise<Token> {
    const shown = BEARER.exec(incoming.headers.authorization ?? "")?.[1];
    if (shown === undefined) throw this.#unauthorized(stranger, "no token");
    const { tokens } = this.#options;
    const { socket } = incoming;
    const digest = digestOf(shown.trimEnd());
    // First: while an attempt is on its way the throttle takes it for a failure, and many may come at once.
    await tokens.refresh();
    const token = isLocalOrigin(stranger.from.ends.origin)
      ? tokens.find(digest)
      : (this.#guesses.ofLogin(digest, socket) ??
        (await this.#guessed(digest, socket, { ends, stranger })));
    if (token === null) throw this.#unauthorized(stranger, "no such token");
    return token;
  }

  async #guessed(
    digest: Buffer,
    socket: Socket,
    { ends, stranger }: { readonly ends: ClientEnds; readonly stranger: Caller },
  ): Promise<Token | null> {
    const judgement = await this.#guesses.judge(digest, socket, addressGroup(hostOf(ends.address)));
    if (judgement.kind === "judged") return judgement.token;
    this.#options.refusals.throttled++;
    const seconds = Math.max(Math.ceil(judgement.retryAfterMs / 1000), 1);
    this.#recordRefusal(stranger, "throttled");
    const text = `too many wrong tokens, try again in ${seconds} s`;
    throw new HttpError(429, text, { "retry-after": String(seconds) });
  }

  /** Without any token: whom Redis' protocol would let in without a password, and never anybody from elsewhere. */
  #checkLocal({ headers }: IncomingMessage, { origin }: ClientEnds, stranger: Caller): void {
    if (!isLocalOrigin(origin) || !isMeantForThisMachine(headers)) {
      const text =
        "no token is set, so only local clients that use the host name localhost are served; " +
        "set auth-token or auth-token-file";
      throw this.#denied("token", stranger, text);
    }
    // Protected mode off opens the port of Redis' protocol, which was asked for, and not this one.
    if (admission(origin, this.#options.access.users(), true) === "implicitDefault") return;
    const reason = "the default user needs a password, and no token is set";
    throw this.#unauthorized(stranger, reason, `${reason}; set auth-token or auth-token-file`);
  }

  #checkRights(
    who: TokenRights,
    { scopes, command, runsCommands }: RouteRights,
    caller: Caller,
  ): void {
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

  /** It is known who asks, or does not matter: that one may not. */
  #denied(kind: keyof HttpRefusals, { client, request }: Caller, text: string): HttpError {
    this.#options.refusals[kind]++;
    const denial = { kind: "command", command: request, reason: text } as const;
    this.#options.audit.record(commandDenied(client, denial));
    return new HttpError(403, text);
  }

  /** The client is not told which it was. `text`: for who may know more than that it was not enough. */
  #unauthorized(caller: Caller, reason: string, text: string = UNAUTHORIZED): HttpError {
    this.#options.refusals.token++;
    this.#recordRefusal(caller, reason);
    return new HttpError(401, text, { "www-authenticate": "Bearer" });
  }

  #recordRefusal({ client }: Caller, reason: string): void {
    const user = client.user ?? "";
    this.#options.audit.record(authenticationRefused(client, { user, method: "token", reason }));
  }
}

/** Whose requests are counted together. Who only tries a password takes nothing from those who are known. */
function rateKey({ client, proof }: Caller): string {
  if (proof?.kind === "password") return `login ${hostOf(client.address)}`;
  return client.id === 0 ? `token ${client.name}` : `client ${client.id}`;
}

/** The path as we know it, and nothing else that was sent: a token may stand there by mistake. */
function requestOf({ method }: IncomingMessage, route: { readonly path: string } | null): string {
  return route === null ? `${method} (no route)` : `${method} ${route.path}`;
}

/** Set by proxies that speak for somebody else. */
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-real-ip"] as const;

/**
 * What a page in somebody's browser could do here, and may not. Browsers say by whose page a request was made (Origin), and by
 * which name they came to this address (Host): a page whose name leads here (DNS rebinding) can choose neither.
 * The page that made it was not served by this address.
 */
function isOfForeignPage({ origin, host }: IncomingHttpHeaders): boolean {
  return (
    origin !== undefined && (host === undefined || URL.parse(origin)?.host !== urlOf(host)?.host)
  );
}

/**
 * Whether a page of this very address made it, as far as the browser tells. Another port of the same machine is the same site,
 * so that cookies come along: browsers that say so (Sec-Fetch-Site) are believed, and what changes something has an Origin.
 */
function isOfOwnPage(headers: IncomingHttpHeaders, method: string | undefined): boolean {
  const site = headers["sec-fetch-site"];
  if (site !== undefined && site !== "same-origin") return false;
  return method === "GET" || method === "HEAD" || headers.origin !== undefined;
}

/**
 * Whether whoever is at the other end of a loopback connection asks for himself, and meant this machine. Else the rights that
 * only this machine has would go to whom a proxy, or a web page with a name of its own, speaks for.
 */
function isMeantForThisMachine(headers: IncomingHttpHeaders): boolean {
  if (FORWARDED.some((name) => headers[name] !== undefined)) return false;
  const host = headers.host ?? "";
  if (host !== lastHost.text) lastHost = { text: host, isThisMachine: isThisMachine(host) };
  return lastHost.isThisMachine;
}

/** Clients give the same one all the time. */
let lastHost = { text: "", isThisMachine: false };

function isThisMachine(host: string): boolean {
  const name = urlOf(host)?.hostname ?? "";
  const isLocalName = name === "localhost" || name.endsWith(".localhost");
  return isLocalName || originOfAddress(name.replace(/^\[(.*)\]$/, "$1")) === "loopback";
}

function urlOf(host: string): URL | null {
  return URL.parse(`http://${host}`);
}
