import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { parseConfig } from "../../../src/config/parse-config.ts";
import type { AtRestConfig } from "../../../src/config/table/at-rest-settings.ts";
import {
  configuredSource,
  patiently,
} from "../../../src/security/encryption-at-rest/configured-source.ts";
import {
  VaultTransit,
  type VaultTransitOptions,
} from "../../../src/security/encryption-at-rest/vault-transit.ts";
import { temporaryDirectory } from "../authorization/temporary-directory.ts";
import { makeTlsFiles } from "../audit/tls-files.ts";
import { makeAuthority, makeNode } from "../../platform/tls/certificate-maker.ts";
import { FakeVault, type FakeVaultOptions } from "./fake-vault.ts";
import { refusalOf } from "./refusal-of.ts";

const CONTEXT = { nodeId: "node-1", clusterId: "cluster-1" };
const SECRET = randomBytes(32);

function testConfig(fields: Partial<AtRestConfig> = {}): AtRestConfig {
  const host = { hostname: "node-a", workingDirectory: "/srv/app", isTerminal: false };
  return { ...parseConfig({}, host).config, ...fields };
}

interface World {
  readonly vault: FakeVault;
  readonly tokenFile: string;
  readonly source: VaultTransit;
  readonly options: VaultTransitOptions;
}

async function world(
  fake: FakeVaultOptions = {},
  more: Partial<VaultTransitOptions> = {},
): Promise<World> {
  const vault = await FakeVault.start(fake);
  onTestFinished(() => vault.close());
  const tokenFile = join(temporaryDirectory(), "token");
  writeFileSync(tokenFile, `${vault.token}\n`);
  const options = {
    address: vault.address,
    mount: vault.mount,
    key: vault.key,
    namespace: "",
    tokenFile,
    caCertFile: null,
    timeoutMs: 60_000,
    ...more,
  };
  return { vault, tokenFile, options, source: new VaultTransit(options) };
}

function failing(status: number, ...errors: readonly string[]): Pick<FakeVault, "failsWith"> {
  return { failsWith: { status, errors } };
}

describe("the client of Vault's transit engine", () => {
  it("wraps and unwraps a secret, also after a key rotation, and reports the key's name and version", async () => {
    const { source, vault } = await world();
    const wrapped = await source.wrap(SECRET, CONTEXT);
    expect(wrapped).toMatchObject({ by: "vault", keyId: "transit/ferrite:v1" });
    expect(wrapped.text).toMatch(/^vault:v1:/);
    expect(Buffer.from(await source.unwrap(wrapped, CONTEXT))).toEqual(SECRET);
    expect(vault.rotate()).toBe(2);
    expect(Buffer.from(await source.unwrap(wrapped, CONTEXT))).toEqual(SECRET);
    expect((await source.wrap(SECRET, CONTEXT)).keyId).toBe("transit/ferrite:v2");
  });

  it("unwraps a secret only for the node and cluster for which it was wrapped (S40)", async () => {
    const { source } = await world();
    const wrapped = await source.wrap(SECRET, CONTEXT);
    const refusal = await refusalOf(source.unwrap(wrapped, { ...CONTEXT, nodeId: "node-2" }));
    expect(refusal.code).toBe("VAULT_REFUSED");
    expect(refusal.message).toMatch(/status 400.*message authentication failed/);
  });

  it("reports that the key version is too old if Vault has retired the version that wrapped the secret", async () => {
    const { source, vault } = await world();
    const wrapped = await source.wrap(SECRET, CONTEXT);
    vault.minDecryptionVersion = vault.rotate();
    expect((await refusalOf(source.unwrap(wrapped, CONTEXT))).message).toMatch(/too old/);
  });

  it("reads a token file with quotes, whitespace, a byte order mark or UTF-16, and refuses an invalid CA file", async () => {
    const { source, vault, tokenFile, options } = await world();
    const forms = [`"${vault.token}"\n`, `\ufeff${vault.token}\r\n`, ` ${vault.token} \n\n`];
    for (const text of forms) {
      writeFileSync(tokenFile, text);
      expect((await source.wrap(SECRET, CONTEXT)).by).toBe("vault");
    }
    writeFileSync(tokenFile, `\ufeff${vault.token}\r\n`, "utf16le");
    expect((await source.wrap(SECRET, CONTEXT)).by).toBe("vault");
    const caCertFile = `${tokenFile}.ca`;
    writeFileSync(caCertFile, "no certificate\n");
    const other = new VaultTransit({ ...options, caCertFile });
    expect((await refusalOf(other.wrap(SECRET, CONTEXT))).message).toBe(
      `at-rest-vault-ca-cert-file ${caCertFile} holds no certificate in PEM form.`,
    );
  });

  it("rereads the token file for each request, because Vault Agent may replace the token", async () => {
    const { source, vault, tokenFile } = await world();
    await source.wrap(SECRET, CONTEXT);
    vault.token = "hvs.another";
    expect((await refusalOf(source.wrap(SECRET, CONTEXT))).code).toBe("VAULT_REFUSED");
    writeFileSync(tokenFile, vault.token);
    await source.wrap(SECRET, CONTEXT);
  });

  it("uses the configured mount path and namespace", async () => {
    const { source } = await world(
      { mount: "team-a/transit", namespace: "ops/eu", key: "ferrite.prod" },
      { namespace: "ops/eu" },
    );
    expect((await source.wrap(SECRET, CONTEXT)).keyId).toBe("team-a/transit/ferrite.prod:v1");
  });

  it("trusts a TLS server with a private CA only if that CA is configured", async () => {
    const tls = makeTlsFiles(temporaryDirectory(), "localhost");
    const { source, options } = await world({ tls }, { caCertFile: tls.caFile });
    await source.wrap(SECRET, CONTEXT);
    const untrusting = new VaultTransit({ ...options, caCertFile: null });
    const refusal = await refusalOf(untrusting.wrap(SECRET, CONTEXT));
    expect(refusal.code).toBe("VAULT_UNAVAILABLE");
    expect(refusal.message).toMatch(/SELF_SIGNED|UNABLE_TO_|DEPTH_ZERO/);
  });

  it("verifies the server even with NODE_TLS_REJECT_UNAUTHORIZED=0", async () => {
    vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
    onTestFinished(() => void vi.unstubAllEnvs());
    const { source } = await world({ tls: makeTlsFiles(temporaryDirectory(), "localhost") });
    const refusal = await refusalOf(source.wrap(SECRET, CONTEXT));
    expect(refusal.message).toMatch(/SELF_SIGNED|UNABLE_TO_|DEPTH_ZERO/);
  });

  it("trusts a configured intermediate CA without its root", async () => {
    const middle = makeAuthority("Middle", { issuer: makeAuthority("Root") });
    const server = makeNode("localhost", middle);
    const tls = { cert: Buffer.from(server.pem), key: Buffer.from(server.keyPem) };
    const caCertFile = join(temporaryDirectory(), "ca.crt");
    writeFileSync(caCertFile, middle.pem);
    const { source } = await world({ tls }, { caCertFile });
    expect((await source.wrap(SECRET, CONTEXT)).by).toBe("vault");
  });
});

describe("the error of a failed request to Vault", () => {
  it.each([
    ["an invalid token", { token: "hvs.x" }, "VAULT_REFUSED", /403.*expired, or its pol/],
    ["a sealed Vault", { isSealed: true }, "VAULT_UNAVAILABLE", /sealed or in maintenance/],
    ["a rate limit", failing(429), "VAULT_UNAVAILABLE", /busy \(status 429\)/],
    [
      "a standby Vault node that cannot forward the request",
      failing(473),
      "VAULT_UNAVAILABLE",
      /busy/,
    ],
    [
      "an internal error",
      failing(500, "1 error:\n\t* disk"),
      "VAULT_UNAVAILABLE",
      /500.*1 error: \* disk/,
    ],
    ["a redirect", { redirectsTo: "https://a" }, "VAULT_REFUSED", /active node's address/],
  ] as const)("names the cause in the case of %s", async (_, change, code, message) => {
    const { source, vault } = await world();
    Object.assign(vault, change);
    const refusal = await refusalOf(source.wrap(SECRET, CONTEXT));
    expect(refusal).toMatchObject({ code });
    expect(refusal.message).toMatch(message);
  });

  it("reports a missing mount, and status 403 for a missing key", async () => {
    const { options } = await world();
    const mount = new VaultTransit({ ...options, mount: "elsewhere" });
    expect((await refusalOf(mount.wrap(SECRET, CONTEXT))).message).toMatch(/no such mount or key/);
    const key = new VaultTransit({ ...options, key: "elsewhere" });
    expect((await refusalOf(key.wrap(SECRET, CONTEXT))).message).toMatch(/403/);
  });

  it("reports a timeout or a refused connection", async () => {
    const { options, vault } = await world();
    vault.latencyMs = 1000;
    const hasty = new VaultTransit({ ...options, timeoutMs: 200 });
    const slow = await refusalOf(hasty.wrap(SECRET, CONTEXT));
    expect(slow.code).toBe("VAULT_UNAVAILABLE");
    expect(slow.message).toMatch(/no response within 200 ms \(at-rest-vault-timeout-ms\)/);
    await vault.close();
    const gone = await refusalOf(new VaultTransit(options).wrap(SECRET, CONTEXT));
    expect(gone.message).toMatch(/cannot be reached at http:\/\/127\.0\.0\.1:\d+: ECONNREFUSED/);
  });

  it("does not reveal the token or the secret, even if the server echoes them", async () => {
    const { source, vault } = await world();
    const token = vault.token;
    const plaintext = SECRET.toString("base64");
    for (const echo of [`token ${token}`, `got ${plaintext}`]) {
      vault.failsWith = { status: 400, errors: [echo] };
      const refusal = await refusalOf(source.wrap(SECRET, CONTEXT));
      const all = `${refusal.message} ${refusal.stack} ${JSON.stringify(refusal)}`;
      expect(all).not.toContain(token);
      expect(all).not.toContain(plaintext);
    }
  });

  it("names the token file's setting if the token is not a valid header value", async () => {
    const { source, tokenFile } = await world();
    for (const text of ["a\r\nx-evil: 1", "\n", "käse"]) {
      writeFileSync(tokenFile, text);
      const refusal = await refusalOf(source.wrap(SECRET, CONTEXT));
      expect(refusal.code).toBe("KEY_UNREADABLE");
      expect(refusal.message).toMatch(/at-rest-vault-token-file/);
      expect(refusal.message).not.toContain("evil");
    }
  });

  it("says so if the server does not respond like Vault", async () => {
    const { source, vault } = await world();
    vault.failsWith = { status: 200, errors: [] };
    expect((await refusalOf(source.wrap(SECRET, CONTEXT))).message).toMatch(
      /does not respond like Vault/,
    );
  });

  it("reports that the secret was wrapped with a key other than the configured one", async () => {
    const { source } = await world();
    const wrapped = await source.wrap(SECRET, CONTEXT);
    const other = { ...wrapped, keyId: "transit/ferrite2:v1" };
    expect((await refusalOf(source.unwrap(other, CONTEXT))).code).toBe("WRONG_KEY");
    const local = { by: "local", keyId: "abc", text: "AAAA" } as const;
    expect((await refusalOf(source.unwrap(local, CONTEXT))).message).toMatch(
      /wrapped with key abc, not with transit\/ferrite/,
    );
  });
});

describe("a node that starts while Vault is unavailable", () => {
  it("retries until Vault is unsealed, and reports the wait (S40)", async () => {
    const { source, vault } = await world();
    vault.isSealed = true;
    const waits: string[] = [];
    const wrapped = await patiently(() => source.wrap(SECRET, CONTEXT), {
      waitMs: 60_000,
      monotonicNowMs: () => performance.now(),
      onWait: (error) => {
        waits.push(error.message);
        vault.isSealed = false;
      },
    });
    expect(wrapped.by).toBe("vault");
    expect(waits).toEqual([expect.stringMatching(/sealed/)]);
  });

  it("gives up after the timeout, and tells the operator to start it again when Vault responds", async () => {
    const { source, vault } = await world();
    vault.isSealed = true;
    let nowMs = 0;
    const attempt = patiently(() => source.wrap(SECRET, CONTEXT), {
      waitMs: 1000,
      monotonicNowMs: () => nowMs,
      onWait: () => {
        nowMs += 1000;
      },
    });
    const refusal = await refusalOf(attempt);
    expect(refusal.message).toMatch(
      /sealed.*nothing was changed; start it again when Vault responds/,
    );
    expect(vault.requests).toBe(2);
  });

  it("does not retry if Vault refuses the request", async () => {
    const { source, vault } = await world();
    vault.token = "hvs.x";
    const attempt = patiently(() => source.wrap(SECRET, CONTEXT), {
      waitMs: 60_000,
      monotonicNowMs: () => performance.now(),
      onWait: () => expect.unreachable(),
    });
    expect((await refusalOf(attempt)).code).toBe("VAULT_REFUSED");
    expect(vault.requests).toBe(1);
  });
});

describe("the settings for encryption at rest", () => {
  it("determine which source provides the key-encryption key", async () => {
    const warn = (): void => undefined;
    const key = randomBytes(32).toString("base64");
    expect(configuredSource(testConfig({ atRestKeyFile: "/kek" }), warn).place).toBe(
      "at-rest-key-file /kek",
    );
    expect(configuredSource(testConfig({ atRestKey: key }), warn).kind).toBe("environment");
    const { options } = await world();
    const vault = testConfig({
      atRestVaultAddress: options.address,
      atRestVaultTransitKey: options.key,
      atRestVaultTokenFile: options.tokenFile,
    });
    expect((await configuredSource(vault, warn).wrap(SECRET, CONTEXT)).by).toBe("vault");
    expect(() => configuredSource(testConfig(), warn)).toThrow(/no key-encryption key is set/);
  });
});
