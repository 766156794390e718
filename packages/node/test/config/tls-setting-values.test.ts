import { describe, expect, it } from "vitest";
import {
  certificateUserMap,
  cipherList,
  ciphersuiteList,
  sanPatterns,
} from "../../src/config/kinds/tls-kinds.ts";

describe("tls-ciphers", () => {
  it.each(["", "ECDHE+AESGCM", "ECDHE-RSA-AES128-GCM-SHA256:!aNULL", "HIGH !NULL !MD5"])(
    "accepts %j",
    (text) => {
      expect(cipherList.parse(text)).toMatchObject({ ok: true });
    },
  );

  it.each([
    ["NO-SUCH-CIPHER", "matches no OpenSSL cipher"],
    ["aNULL", "is insecure"],
    ["ECDHE+AESGCM:RC4-SHA", "is insecure"],
    ["DES-CBC3-SHA", "is insecure"],
    ["ALL:COMPLEMENTOFALL", "is insecure"],
    ["HIGH@SECLEVEL=0", "is insecure"],
    ["TLS_AES_128_GCM_SHA256", "tls-ciphersuites"],
  ])("refuses %j (S36)", (text, words) => {
    const parsed = cipherList.parse(text);
    expect(parsed.ok ? "" : parsed.problem).toContain(words);
  });
});

describe("tls-ciphersuites", () => {
  it("accepts names separated by spaces, and prints them with colons", () => {
    expect(ciphersuiteList.parse("TLS_AES_128_GCM_SHA256 TLS_AES_256_GCM_SHA384")).toEqual({
      ok: true,
      value: "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384",
    });
  });

  it("refuses a suite that does not exist", () => {
    expect(ciphersuiteList.parse("TLS_RSA_WITH_NULL_MD5")).toMatchObject({ ok: false });
  });
});

describe("tls-auth-clients-user-map", () => {
  it("parses exact names and prefixes, splits each rule at its last =, and prints the rules unchanged", () => {
    const text = "spiffe://prod/reporting=reader spiffe://prod/ops/*=operator O=x=y";
    const parsed = certificateUserMap.parse(text);
    expect(parsed).toEqual({
      ok: true,
      value: [
        { name: "spiffe://prod/reporting", isPrefix: false, user: "reader" },
        { name: "spiffe://prod/ops/", isPrefix: true, user: "operator" },
        { name: "O=x", isPrefix: false, user: "y" },
      ],
    });
    expect(parsed.ok && certificateUserMap.print(parsed.value)).toBe(text);
  });

  it.each([
    ["reader", "not name=user"],
    ["=reader", "not name=user"],
    ["name=", "not name=user"],
    ["a*b=reader", "only allowed at the end"],
    ["*=reader", "every certificate"],
    [Array.from({ length: 65 }, (_, i) => `n${i}=u`).join(" "), "at most 64"],
  ])("refuses %j", (text, words) => {
    const parsed = certificateUserMap.parse(text);
    expect(parsed.ok ? "" : parsed.problem).toContain(words);
  });
});

describe("peer-allowed-san", () => {
  it("accepts patterns of DNS and URI names", () => {
    const patterns = ["*.ferrite.local", "spiffe://example.org/*/{name}"];
    expect(sanPatterns.parse(patterns.join(", "))).toEqual({ ok: true, value: patterns });
    expect(sanPatterns.parse("")).toEqual({ ok: true, value: [] });
  });

  it.each([
    ["*", "would allow every certificate"],
    ["spiffe://*/*", "would allow every certificate"],
    ["node-*.ferrite.local", "one whole label"],
    ["spiffe://example.org/node-*", "one whole label or path segment"],
    ["spiffe://example.org/*.x", "one whole label or path segment"],
    [Array.from({ length: 17 }, (_, i) => `n${i}`).join(" "), "at most 16"],
  ])("refuses %j (S31)", (text, words) => {
    const parsed = sanPatterns.parse(text);
    expect(parsed.ok ? "" : parsed.problem).toContain(words);
  });
});
