/**
 * What a page in somebody's browser could do here, and may not. Browsers say by whose page a request was made (Origin), and by
 * which name they came to this address (Host): a page whose name leads here (DNS rebinding) can choose neither.
 */
import type { IncomingHttpHeaders } from "node:http";
import { originOfAddress } from "../../../security/authentication/client-origin.ts";

/** Set by proxies that speak for somebody else. */
const FORWARDED = ["forwarded", "via", "x-forwarded-for", "x-real-ip"] as const;

/** The page that made it was not served by this address. */
export function isOfForeignPage({ origin, host }: IncomingHttpHeaders): boolean {
  return (
    origin !== undefined && (host === undefined || URL.parse(origin)?.host !== urlOf(host)?.host)
  );
}

/**
 * Whether a page of this very address made it, as far as the browser tells. Another port of the same machine is the same site,
 * so that cookies come along: browsers that say so (Sec-Fetch-Site) are believed, and what changes something has an Origin.
 */
export function isOfOwnPage(headers: IncomingHttpHeaders, method: string | undefined): boolean {
  const site = headers["sec-fetch-site"];
  if (site !== undefined && site !== "same-origin") return false;
  return method === "GET" || method === "HEAD" || headers.origin !== undefined;
}

/**
 * Whether whoever is at the other end of a loopback connection asks for himself, and meant this machine. Else the rights that
 * only this machine has would go to whom a proxy, or a web page with a name of its own, speaks for.
 */
export function isMeantForThisMachine(headers: IncomingHttpHeaders): boolean {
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
