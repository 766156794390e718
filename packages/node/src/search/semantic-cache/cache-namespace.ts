/**
 * The key of a cache entry, which contains its namespace. Names are escaped, so that they can hold any character
 * without reaching another namespace, and ACL key patterns can match them (`%R~answer:gpt-4:shop:*`):
 *
 *   answer:<model>:<scope>:<conversation>:<uuid>
 */

export interface CacheNamespace {
  readonly model: string;
  /** For example a tenant; empty for none. */
  readonly scope: string;
  /** Empty if the entry belongs to all conversations of the scope. */
  readonly conversation: string;
}

export interface CacheEntryKey {
  readonly place: CacheNamespace;
  readonly id: string;
}

export const CACHE_KEY_PREFIX = "answer:";
/** An ID that is never generated for an entry. */
export const NIL_ENTRY_ID = "00000000-0000-0000-0000-000000000000";
const PARTS = 4;
/** Characters that `encodeURIComponent` keeps, but that are special in key patterns or used for quoting. */
const ALSO_ESCAPED = /[!'()*]/g;
/** Fast path: most names need no escaping. */
const PLAIN = /^[\w.~/-]*$/;
const PLAIN_KEY = /^answer(?::[\w.~/-]*){4}$/;

/** Caches the last prefix, which one request needs several times. */
let last = { model: "", scope: "", conversation: "", prefix: `${CACHE_KEY_PREFIX}:::` };

/** @throws URIError for a lone surrogate */
export function cacheEntryKey(place: CacheNamespace, id: string): string {
  return namespacePrefix(place) + escaped(id);
}

/** The common prefix of all keys of a namespace. */
export function namespacePrefix({ model, scope, conversation }: CacheNamespace): string {
  if (model !== last.model || scope !== last.scope || conversation !== last.conversation) {
    const prefix = `${CACHE_KEY_PREFIX}${escaped(model)}:${escaped(scope)}:${escaped(conversation)}:`;
    last = { model, scope, conversation, prefix };
  }
  return last.prefix;
}

/** Returns null unless `cacheEntryKey` could have written the key. */
export function readCacheEntryKey(key: string): CacheEntryKey | null {
  if (!key.startsWith(CACHE_KEY_PREFIX)) return null;
  const parts = key.slice(CACHE_KEY_PREFIX.length).split(":");
  if (parts.length !== PARTS) return null;
  const names = parts.map(unescaped);
  if (names.includes(null)) return null;
  const [model, scope, conversation, id] = names as string[];
  const found = { place: { model, scope, conversation }, id };
  // Only the canonical spelling counts, so that a hand-written key cannot enter a namespace through another spelling.
  return cacheEntryKey(found.place, id) === key ? found : null;
}

/**
 * Splits a key into its namespace prefix and ID, or returns null like `readCacheEntryKey`. It has a fast path because it
 * runs for every entry.
 */
export function splitCacheEntryKey(
  key: string,
): { readonly prefix: string; readonly id: string } | null {
  const idAt = key.lastIndexOf(":") + 1;
  const id = PLAIN_KEY.test(key) ? key.slice(idAt) : (readCacheEntryKey(key)?.id ?? null);
  return id === null ? null : { prefix: key.slice(0, idAt), id };
}

/** A name or ID as it appears in a key. */
export function escaped(name: string): string {
  if (PLAIN.test(name)) return name;
  return encodeURIComponent(name)
    .replaceAll("%2F", "/")
    .replaceAll(ALSO_ESCAPED, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
}

function unescaped(name: string): string | null {
  if (PLAIN.test(name)) return name;
  try {
    return decodeURIComponent(name);
  } catch {
    return null;
  }
}
