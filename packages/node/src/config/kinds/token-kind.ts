/** A bearer token: what the header `Authorization: Bearer ...` of HTTP can carry. */
import { accept, refuse, type ValueKind } from "./value-kinds.ts";

/** Of a token; the headers of a request together have 8 KiB. */
export const TOKEN_CHARACTERS_MAX = 1024;

/** Visible ASCII; a blank may stand inside. */
const TOKEN = /^[!-~](?:[ -~]*[!-~])?$/;

/** What was given is in no refusal. Empty for none. */
export const bearerToken: ValueKind<string> = {
  label: "text",
  range: `visible ASCII, at most ${TOKEN_CHARACTERS_MAX} characters`,
  manyWords: false,
  parse(text) {
    if (text === "") return accept(text);
    const isLegal = text.length <= TOKEN_CHARACTERS_MAX && TOKEN.test(text);
    return isLegal
      ? accept(text)
      : refuse(
          `argument must be visible ASCII, at most ${TOKEN_CHARACTERS_MAX} characters; generate ` +
            "one: openssl rand -hex 32",
        );
  },
  print: (value) => value,
};
