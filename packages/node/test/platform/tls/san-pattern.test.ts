import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  canonicalName,
  isAnonymous,
  matchesSanPattern,
} from "../../../src/platform/tls/san-pattern.ts";
import type { AlternativeName } from "../../../src/platform/tls/san-pattern.ts";

const dns = (value: string): AlternativeName => ({ kind: "dns", value });
const uri = (value: string): AlternativeName => ({ kind: "uri", value });
const matches = (pattern: string, name: AlternativeName, node = "node-1"): boolean =>
  matchesSanPattern(pattern, name, node);

describe("a pattern of peer-allowed-san", () => {
  it.each<[string, AlternativeName, boolean]>([
    ["*.ferrite.local", dns("a.ferrite.local"), true],
    ["*.ferrite.local", dns("A.Ferrite.LOCAL"), true],
    ["*.ferrite.local", dns("a.b.ferrite.local"), false],
    ["*.ferrite.local", dns("ferrite.local"), false],
    ["*.ferrite.local", dns(".ferrite.local"), false],
    ["*.ferrite.local", dns("a.ferrite.local."), false],
    ["*.ferrite.local", dns("a.ferrite.local.evil"), false],
    ["*.ferrite.local", uri("a.ferrite.local"), false],
    ["a.*.local", dns("a.x.local"), true],
    ["{name}.ferrite.local", dns("node-1.ferrite.local"), true],
    ["{name}.ferrite.local", dns("node-2.ferrite.local"), false],
    ["{name}.*.local", dns("node-1.b.local"), true],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/a"), true],
    ["spiffe://example.org/ferrite/*", uri("SPIFFE://Example.org/ferrite/a"), true],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/Ferrite/a"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/a/b"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/.."), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/%2e%2e"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/a?b"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org/ferrite/a#b"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://example.org:1/ferrite/a"), false],
    ["spiffe://example.org/ferrite/*", uri("spiffe://u@example.org/ferrite/a"), false],
    ["spiffe://example.org/ferrite/*", uri("https://example.org/ferrite/a"), false],
    ["spiffe://example.org/ferrite/*", dns("spiffe://example.org/ferrite/a"), false],
    ["spiffe://*.org/{name}", uri("spiffe://example.org/node-1"), true],
    ["spiffe://*.org/{name}", uri("spiffe://example.org/node-2"), false],
  ])("such as %s is matched against the name %o with the result %s", (pattern, name, expected) => {
    expect(matches(pattern, name)).toBe(expected);
  });

  it("does not match a wildcard name in a certificate, because that certificate would be valid for every node (S31)", () => {
    expect(matches("*.ferrite.local", dns("*.ferrite.local"))).toBe(false);
    expect(matches("spiffe://example.org/*", uri("spiffe://example.org/*"))).toBe(false);
  });

  it("does not match more certificates if a peer puts special characters in its node name (S32)", () => {
    for (const name of ["*", "*.ferrite", "", "a/b", "a b", "$&", "{name}"]) {
      expect(matches("{name}.ferrite.local", dns("node-2.ferrite.local"), name)).toBe(false);
    }
    expect(matches("{name}.ferrite.local", dns("{name}.ferrite.local"), "$&")).toBe(false);
  });

  it("does not let its wildcard match a DNS label that contains a separator or special character", async () => {
    await fc.assert(
      fc.property(
        fc.string(),
        fc.constantFrom(".", "/", "\0", "\n", "*", " ", ","),
        (text, bad) => {
          expect(matches("*.ferrite.local", dns(`${text}${bad}x.ferrite.local`))).toBe(false);
        },
      ),
      { numRuns: scaled(300) },
    );
  });

  it("identifies a node only if it has the {name} placeholder", () => {
    expect(isAnonymous("*.ferrite.local")).toBe(true);
    expect(isAnonymous("{name}.ferrite.local")).toBe(false);
  });
});

describe("the canonical form of a subject alternative name", () => {
  it("is in lower case, except for the path of a URI", () => {
    expect(canonicalName(dns("A.B"))).toBe("dns:a.b");
    expect(canonicalName(uri("SPIFFE://A.b/C"))).toBe("uri:spiffe://a.b/C");
    expect(canonicalName(uri("spiffe://a.b"))).toBe("uri:spiffe://a.b");
  });
});
