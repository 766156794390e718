/** Tests certificate revocation lists (CRLs) that have thousands of entries, or a very large CRL number assigned by openssl. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openAuthority } from "../../src/certs/authority.ts";
import { readRevocationList, signRevocationList } from "../../src/certs/revocation-list.ts";
import { certs } from "./certs-runner.ts";
import { hasOpenssl, openssl } from "./openssl.ts";

/** More revocations than the X.509 library's own CRL parser can handle. */
const COUNT = 3000;
const YEAR_2051_MS = Date.UTC(2051, 0, 2, 3, 4, 5);

let directory = "";
const path = (name: string): string => join(directory, name);
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-certs-"));
  await certs("init", "--out", directory);
});
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

async function publish(count: number): Promise<void> {
  const signer = await openAuthority({
    certificatePem: readFileSync(path("ca.crt"), "utf8"),
    privateKeyPem: createPrivateKey(readFileSync(path("ca.key"))).export({
      type: "pkcs8",
      format: "pem",
    }),
  });
  const revocations = Array.from({ length: count }, (_, index) => ({
    serial: ((0xffn << 120n) + BigInt(index)).toString(16),
    revokedAtMs: index === 0 ? YEAR_2051_MS : Date.UTC(2024, 1, 29, 12, 30, 59),
    reason: index === 0 ? "keyCompromise" : "superseded",
  }));
  const options = { number: 7n, revocations, days: 30, nowMs: Date.now() };
  writeFileSync(path("ca.crl"), await signRevocationList(signer, options));
}

describe("A revocation list of thousands of certificates", () => {
  it("can be extended with another revocation", async () => {
    await publish(COUNT);
    await certs("client", "app", "--out", directory);
    await certs("client", "good", "--out", directory);
    await certs("revoke", "app", "--out", directory);
    const list = readRevocationList(readFileSync(path("ca.crl"), "utf8"), "ca.crl");
    expect(list.number).toBe(8n);
    expect(list.revocations).toHaveLength(COUNT + 1);
    expect(list.revocations).toContainEqual({
      serial: `00ff${"0".repeat(30)}`,
      revokedAtMs: YEAR_2051_MS,
      reason: "keyCompromise",
    });
    const app = new X509Certificate(readFileSync(path("client-app.crt")));
    const serials = list.revocations.map(({ serial }) => serial);
    expect(serials).toContain(app.serialNumber.toLowerCase());
    if (!hasOpenssl) return;
    const check = (name: string): string => {
      const lists = ["-crl_check", "-CRLfile", path("ca.crl")];
      return openssl("verify", ...lists, "-CAfile", path("ca.crt"), path(name)).text;
    };
    expect(check("client-app.crt")).toContain("certificate revoked");
    expect(check("client-good.crt")).toMatch(/: OK\n$/);
  });
});

describe.skipIf(!hasOpenssl)("A revocation list written by openssl", () => {
  it.each(["80000000", "0102030405060708", "7E".repeat(20), "FF".repeat(20)])(
    "is shown with its CRL number %s, and `certs crl` increments that number unless it is already the maximum",
    async (number) => {
      writeFileSync(path("index.txt"), "");
      writeFileSync(path("number"), `${number}\n`);
      const settings = { database: path("index.txt"), crlnumber: path("number") };
      const lines = Object.entries({ ...settings, default_md: "sha256", default_crl_days: 30 });
      const text = lines.map(([name, value]) => `${name} = ${value}\n`).join("");
      writeFileSync(path("ca.cnf"), `[ca]\ndefault_ca = own\n[own]\n${text}`);
      const authority = ["-cert", path("ca.crt"), "-keyfile", path("ca.key")];
      const words = ["-gencrl", "-config", path("ca.cnf"), ...authority, "-out", path("ca.crl")];
      expect(openssl("ca", ...words)).toMatchObject({ status: 0 });
      const shown = (await certs("show", path("ca.crl"))).join("\n");
      const value = BigInt(`0x${number}`);
      expect(shown).toMatch(new RegExp(`number +${value}\n`));
      const next = certs("crl", "--out", directory);
      if (number.startsWith("FF")) await expect(next).rejects.toThrow(/cannot be incremented/);
      else expect((await next).join("\n")).toContain(`(number ${value + 1n},`);
    },
  );
});
