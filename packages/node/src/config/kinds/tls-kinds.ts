/** Value kinds for TLS: protocol versions, ciphers, user maps, expiry warnings and name patterns. */
import { createSecureContext } from "node:tls";
import { joinWords, readWords } from "../words.ts";
import { accept, refuse, type ValueKind } from "./value-kinds.ts";
import { splitList } from "./network-kinds.ts";

/** Older versions are insecure and not supported. */
export type TlsProtocol = "TLSv1.2" | "TLSv1.3";

const PROTOCOLS: readonly TlsProtocol[] = ["TLSv1.2", "TLSv1.3"];

/** Versions in the syntax of Redis: `"TLSv1.2 TLSv1.3"`. */
export const tlsProtocols: ValueKind<readonly TlsProtocol[]> = {
  label: "`TLSv1.2`, `TLSv1.3` or both",
  manyWords: true,
  parse(value) {
    const asked = splitList(value).map((word) => word.toLowerCase());
    const unknown = asked.find((word) => !PROTOCOLS.some((each) => each.toLowerCase() === word));
    if (unknown !== undefined) {
      return refuse(`"${unknown}" is not supported, only ${PROTOCOLS.join(" and ")}`);
    }
    // As in Redis, an empty value selects all secure versions.
    return accept(
      asked.length === 0
        ? PROTOCOLS
        : PROTOCOLS.filter((each) => asked.includes(each.toLowerCase())),
    );
  },
  print: (value) => value.join(" "),
};

/** Insecure ciphers. Excluding one with a leading `!` or `-` is always allowed. */
const UNSAFE_CIPHER = /^(?![!-]).*(NULL|ADH|AECDH|EXP|RC2|RC4|DES|MD5|SEED|IDEA|COMPLEMENTOF)/i;
/** OpenSSL's levels 0 and 1 allow keys and digests that are broken or nearly so. */
const LOW_SECURITY_LEVEL = /@SECLEVEL=[01]\b/i;

/** TLS 1.2 ciphers in OpenSSL syntax: `ECDHE+AESGCM:!AES256`. Empty selects the defaults. */
export const cipherList: ValueKind<string> = {
  label: "OpenSSL cipher list",
  manyWords: true,
  parse(value) {
    if (value.trim() === "") return accept("");
    const given = value.split(/[:,\s]+/).filter((word) => word !== "");
    const suite = given.find((word) => word.startsWith("TLS_"));
    if (suite !== undefined)
      return refuse(`"${suite}" is a TLS 1.3 cipher suite: see tls-ciphersuites`);
    const unsafe = given.find((word) => UNSAFE_CIPHER.test(word) || LOW_SECURITY_LEVEL.test(word));
    if (unsafe !== undefined) return refuse(`"${unsafe}" is insecure and not supported`);
    const list = given.join(":");
    return isCipherList(list) ? accept(list) : refuse(`"${list}" matches no OpenSSL cipher`);
  },
  print: (value) => value,
};

function isCipherList(list: string): boolean {
  try {
    createSecureContext({ ciphers: list, maxVersion: "TLSv1.2" });
    return true;
  } catch {
    return false;
  }
}

const CIPHERSUITES: readonly string[] = [
  "TLS_AES_128_GCM_SHA256",
  "TLS_AES_256_GCM_SHA384",
  "TLS_CHACHA20_POLY1305_SHA256",
  "TLS_AES_128_CCM_SHA256",
  "TLS_AES_128_CCM_8_SHA256",
];

/** Names of TLS 1.3 cipher suites. Empty selects the defaults. */
export const ciphersuiteList: ValueKind<string> = {
  label: "names of cipher suites",
  manyWords: true,
  parse(value) {
    const given = value.split(/[:,\s]+/).filter((word) => word !== "");
    const unknown = given.find((word) => !CIPHERSUITES.includes(word));
    return unknown === undefined
      ? accept(given.join(":"))
      : refuse(`"${unknown}" is not one of ${CIPHERSUITES.join(", ")}`);
  },
  print: (value) => value,
};

/**
 * A quoted word is split into several rules if each part is a rule. Otherwise it is one rule whose name contains
 * spaces.
 */
function rulesIn(word: string): readonly string[] {
  const parts = word.split(/\s+/).filter((part) => part !== "");
  return parts.every((part) => /.=./.test(part)) ? parts : [word];
}

/** One rule of tls-auth-clients-user-map: a certificate's name, and the user that it stands for. */
export interface CertificateUserRule {
  /** The full name, or its prefix if `isPrefix` is set. */
  readonly name: string;
  readonly isPrefix: boolean;
  readonly user: string;
}

const USER_RULES_MAX = 64;

/**
 * `name=user` and `prefix*=user` rules; the first match wins. The last `=` is the separator, because names may contain
 * others. A rule with a space in the name must be quoted.
 */
export const certificateUserMap: ValueKind<readonly CertificateUserRule[]> = {
  label: 'rules (`name=user prefix*=user "Full Name=user"`)',
  range: `at most ${USER_RULES_MAX}`,
  manyWords: true,
  quotesWords: true,
  parse(value) {
    const read = readWords(value);
    if (!read.ok) return refuse(read.problem);
    const given = read.words.flatMap(({ text }) => rulesIn(text));
    if (given.length > USER_RULES_MAX) return refuse(`at most ${USER_RULES_MAX} rules`);
    const rules: CertificateUserRule[] = [];
    for (const word of given) {
      const at = word.lastIndexOf("=");
      const pattern = word.slice(0, Math.max(0, at));
      const user = word.slice(at + 1);
      const star = pattern.indexOf("*");
      if (pattern === "" || user === "") return refuse(`"${word}" is not name=user`);
      if (/\s/.test(user)) return refuse(`"${user}" is not a valid user name: it contains a space`);
      if (star >= 0 && star < pattern.length - 1) {
        return refuse(`"${word}": * is only allowed at the end of the name`);
      }
      if (pattern === "*") return refuse(`"${word}" would map every certificate to ${user}`);
      const name = star < 0 ? pattern : pattern.slice(0, -1);
      rules.push({ name, isPrefix: star >= 0, user });
    }
    return accept(rules);
  },
  print: (value) =>
    joinWords(value.map(({ name, isPrefix, user }) => `${name}${isPrefix ? "*" : ""}=${user}`)),
};

const WARNINGS_MAX = 8;
const WARNING_DAYS_MAX = 3650;

/** Days before expiry, in descending order. */
export const dayList: ValueKind<readonly number[]> = {
  label: "numbers of days (`30 7 1`)",
  range: `at most ${WARNINGS_MAX}, each 1 to ${WARNING_DAYS_MAX}; empty for none`,
  manyWords: true,
  parse(value) {
    const given = splitList(value);
    const days = given.map(Number);
    const legal = days.every((day) => Number.isInteger(day) && day >= 1 && day <= WARNING_DAYS_MAX);
    if (!legal || given.length > WARNINGS_MAX) {
      return refuse(
        `argument must be at most ${WARNINGS_MAX} numbers of days, 1 to ${WARNING_DAYS_MAX}`,
      );
    }
    return accept([...new Set(days)].toSorted((a, b) => b - a));
  },
  print: (value) => value.join(" "),
};

const PATTERNS_MAX = 16;

/** DNS or URI name patterns. A URI pattern contains `://`. */
export const sanPatterns: ValueKind<readonly string[]> = {
  label: "patterns",
  range: `at most ${PATTERNS_MAX}`,
  manyWords: true,
  parse(value) {
    const patterns = splitList(value);
    if (patterns.length > PATTERNS_MAX) return refuse(`at most ${PATTERNS_MAX} patterns`);
    // A pattern of only wildcards would admit every certificate from the CA.
    const open = patterns.find(
      (pattern) => !/[A-Za-z0-9]/.test(pattern.replace(/^[a-z]+:\/\//, "")),
    );
    if (open !== undefined) return refuse(`"${open}" would allow every certificate`);
    const partial = patterns.find(hasPartialStar);
    if (partial !== undefined) {
      return refuse(`"${partial}": * must match one whole label or path segment`);
    }
    return accept(patterns);
  },
  print: (value) => value.join(" "),
};

/** A pattern such as `node-*.example.org` would never match. */
function hasPartialStar(pattern: string): boolean {
  const at = pattern.indexOf("://");
  const [host = "", ...segments] = at < 0 ? [pattern] : pattern.slice(at + 3).split("/");
  return [...host.split("."), ...segments].some((piece) => piece.includes("*") && piece !== "*");
}
