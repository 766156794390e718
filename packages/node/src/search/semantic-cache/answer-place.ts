/**
 * Where an answer belongs, as a part of its key. Each name is written so that it can hold any character and reach no other place, and
 * so that rules of users can speak of it (`%R~answer:gpt-4:shop:*`):
 *
 *   answer:<model>:<scope>:<conversation>:<uuid>
 */

export interface AnswerPlace {
  readonly model: string;
  /** Empty: none. A tenant, say. */
  readonly scope: string;
  /** Empty: the answer is for all conversations of the scope. */
  readonly conversation: string;
}

export interface AnswerKey {
  readonly place: AnswerPlace;
  readonly id: string;
}

export const ANSWER_PREFIX = "answer:";
/** Of no answer: ids are drawn, and this one never is. */
export const NOBODYS_ID = "00000000-0000-0000-0000-000000000000";
const PARTS = 4;
/** What `encodeURIComponent` leaves as it is, though patterns of keys give it a meaning or people quote with it. */
const ALSO_ESCAPED = /[!'()*]/g;
/** Most names have nothing to be escaped. */
const PLAIN = /^[\w.~/-]*$/;
const PLAIN_KEY = /^answer(?::[\w.~/-]*){4}$/;

/** One request asks for the prefix of its place several times. */
let last = { model: "", scope: "", conversation: "", prefix: `${ANSWER_PREFIX}:::` };

/** @throws URIError for half of a surrogate pair, which is no character */
export function answerKey(place: AnswerPlace, id: string): string {
  return placePrefix(place) + escaped(id);
}

/** What all keys of a place begin with. */
export function placePrefix({ model, scope, conversation }: AnswerPlace): string {
  if (model !== last.model || scope !== last.scope || conversation !== last.conversation) {
    const prefix = `${ANSWER_PREFIX}${escaped(model)}:${escaped(scope)}:${escaped(conversation)}:`;
    last = { model, scope, conversation, prefix };
  }
  return last.prefix;
}

/** Null: it is the key of something else, or was not written by `answerKey`. */
export function readAnswerKey(key: string): AnswerKey | null {
  if (!key.startsWith(ANSWER_PREFIX)) return null;
  const parts = key.slice(ANSWER_PREFIX.length).split(":");
  if (parts.length !== PARTS) return null;
  const names = parts.map(unescaped);
  if (names.includes(null)) return null;
  const [model, scope, conversation, id] = names as string[];
  const found = { place: { model, scope, conversation }, id };
  // One place has one name: who writes keys by hand reaches no other one by a second spelling.
  return answerKey(found.place, id) === key ? found : null;
}

/** A key as the prefix of its place and its id; null as above. Called for each of millions: most have nothing to be escaped. */
export function splitAnswerKey(
  key: string,
): { readonly prefix: string; readonly id: string } | null {
  const idAt = key.lastIndexOf(":") + 1;
  const id = PLAIN_KEY.test(key) ? key.slice(idAt) : (readAnswerKey(key)?.id ?? null);
  return id === null ? null : { prefix: key.slice(0, idAt), id };
}

/** The id as it ends a key, behind `placePrefix`. */
export function escapedId(id: string): string {
  return escaped(id);
}

function escaped(name: string): string {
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
