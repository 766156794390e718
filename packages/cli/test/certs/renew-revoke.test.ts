import { X509Certificate, createPrivateKey } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { DAY_MS } from "../../src/certs/authority.ts";
import {
  decodeDerInteger,
  encodeDerInteger,
  CRL_DAYS_MAX,
  readRevocationList,
} from "../../src/certs/revocation-list.ts";
import { withLock } from "../../src/certs/certificate-index.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { certs, certsIn } from "./certs-runner.ts";
import { hasOpenssl, openssl } from "./openssl.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-certs-"));
});
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
});

const path = (name: string): string => join(directory, name);
const certificate = (name: string): X509Certificate =>
  new X509Certificate(readFileSync(path(name)));
const serialOf = (name: string): string => certificate(name).serialNumber.toLowerCase();

function revokedSerials(): string[] {
  const list = readRevocationList(readFileSync(path("ca.crl"), "utf8"), "ca.crl");
  return list.revocations.map(({ serial }) => serial);
}

interface Issued {
  readonly crlNumber: number;
  readonly certificates: readonly { readonly serial: string; readonly revokedAt: string | null }[];
}

function index(): Issued {
  return JSON.parse(readFileSync(path("ca-index.json"), "utf8")) as Issued;
}

async function newAuthority(...options: string[]): Promise<void> {
  await certs("init", "--out", directory, ...options);
}

describe("ferrite certs renew", () => {
  it("keeps the subject, names and key usage, replaces the dates, serial number and key, and saves the old certificate and key as .old files (S33)", async () => {
    await newAuthority();
    const uri = "spiffe://example.org/ferrite/node-1";
    await certs(
      "node",
      "node-1",
      "--host",
      "10.1.2.3",
      "--uri",
      uri,
      "--days",
      "90",
      "--out",
      directory,
    );
    const before = certificate("node-1.crt");
    const keyBefore = readFileSync(path("node-1.key"), "utf8");
    await certs("renew", "node-1", "--out", directory);
    const after = certificate("node-1.crt");
    expect(after.subject).toBe(before.subject);
    expect(after.subjectAltName).toBe(before.subjectAltName);
    expect(after.subjectAltName).toContain(`URI:${uri}`);
    expect(after.keyUsage).toEqual(before.keyUsage);
    expect(after.serialNumber).not.toBe(before.serialNumber);
    expect(Math.round((after.validToDate.getTime() - Date.now()) / DAY_MS)).toBe(90);
    const key = readFileSync(path("node-1.key"), "utf8");
    expect(key).not.toBe(keyBefore);
    expect(after.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(certificate("node-1.crt.old").serialNumber).toBe(before.serialNumber);
    expect(readFileSync(path("node-1.key.old"), "utf8")).toBe(keyBefore);
    for (const file of ["node-1.key", "node-1.key.old"]) {
      expect(statSync(path(file)).mode & 0o777).toBe(0o600);
    }
  });

  it("treats its argument as a node name even if the working directory has a folder with that name", async () => {
    await newAuthority();
    await certs("node", "node-1", "--out", directory);
    mkdirSync(path("node-1"));
    const before = serialOf("node-1.crt");
    const world = new FakeWorld();
    world.workingDirectory = directory;
    await certsIn(world, "renew", "node-1", "--out", ".");
    expect(serialOf("node-1.crt")).not.toBe(before);
    await certsIn(world, "revoke", "node-1", "--out", ".");
    expect(revokedSerials()).toHaveLength(2);
  });

  it("keeps the key with --keep-key, and changes the key type with --algorithm", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    const key = readFileSync(path("client-app.key"), "utf8");
    await certs("renew", path("client-app.crt"), "--keep-key", "--days", "7", "--out", directory);
    expect(readFileSync(path("client-app.key"), "utf8")).toBe(key);
    expect(certificate("client-app.crt").checkPrivateKey(createPrivateKey(key))).toBe(true);
    await certs("renew", "app", "--algorithm", "ed25519", "--out", directory);
    expect(certificate("client-app.crt").publicKey.asymmetricKeyType).toBe("ed25519");
    await expect(
      certs("renew", "app", "--keep-key", "--algorithm", "ed25519", "--out", directory),
    ).rejects.toThrow("--keep-key reuses the existing key");
  });

  it("signs with a different CA only if --new-authority is given (S34)", async () => {
    await newAuthority();
    await certs("node", "node-1", "--out", directory);
    const other = path("new-ca");
    await certs("init", "--out", other);
    const asked = ["renew", "node-1", "--out", directory, "--ca-dir", other];
    await expect(certs(...asked)).rejects.toThrow(/was signed by .* not by .*--new-authority/);
    await certs(...asked, "--new-authority");
    const authority = new X509Certificate(readFileSync(join(other, "ca.crt")));
    expect(certificate("node-1.crt").verify(authority.publicKey)).toBe(true);
    // Revoking through the new CA works because the renewal recorded the certificate in that CA's index of issued certificates.
    await certs("revoke", "node-1", "--ca-dir", other, "--out", directory);
    expect(existsSync(join(other, "ca.crl"))).toBe(true);
  });

  it("refuses to replace an encrypted key with an unencrypted one", async () => {
    await newAuthority();
    writeFileSync(path("pass"), "correct horse\n");
    await certs("node", "node-1", "--key-passphrase-file", path("pass"), "--out", directory);
    const before = readFileSync(path("node-1.key"), "utf8");
    await expect(certs("renew", "node-1", "--out", directory)).rejects.toThrow(
      /node-1.key is encrypted: supply a passphrase for the new key with --key-passphrase-file/,
    );
    expect(readFileSync(path("node-1.key"), "utf8")).toBe(before);
    await certs("renew", "node-1", "--key-passphrase-file", path("pass"), "--out", directory);
    const key = createPrivateKey({
      key: readFileSync(path("node-1.key")),
      passphrase: "correct horse",
    });
    expect(certificate("node-1.crt").checkPrivateKey(key)).toBe(true);
  });

  it("keeps the old certificate and key, and leaves no temporary files, if the new ones cannot be installed", async () => {
    await newAuthority();
    await certs("node", "node-1", "--out", directory);
    const files = readdirSync(directory);
    const texts = ["node-1.crt", "node-1.key"].map((name) => readFileSync(path(name), "utf8"));
    mkdirSync(path("node-1.crt.old"));
    await expect(certs("renew", "node-1", "--out", directory)).rejects.toThrow(
      /node-1.crt cannot be replaced/,
    );
    expect(["node-1.crt", "node-1.key"].map((name) => readFileSync(path(name), "utf8"))).toEqual(
      texts,
    );
    const now = readdirSync(directory).filter((name) => !name.endsWith(".old"));
    expect(now).toEqual(files);
  });

  it("refuses a revoked certificate, a CA, a missing certificate and an ambiguous name", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    await certs("revoke", "app", "--out", directory);
    await expect(certs("renew", "app", "--out", directory)).rejects.toThrow(/was revoked on/);
    await expect(certs("renew", path("ca.crt"), "--out", directory)).rejects.toThrow(/is a CA/);
    await expect(certs("renew", "nobody", "--out", directory)).rejects.toThrow(
      /no certificate for "nobody": neither .*nobody.crt nor .*client-nobody.crt/,
    );
    await certs("node", "app", "--out", directory);
    await expect(certs("renew", "app", "--out", directory)).rejects.toThrow(
      /is both a node and a client/,
    );
    writeFileSync(path("odd.pem"), readFileSync(path("app.crt")));
    await expect(certs("renew", path("odd.pem"), "--out", directory)).rejects.toThrow(/with --key/);
    await expect(certs("renew", path("app.key"), "--out", directory)).rejects.toThrow();
  });
});

describe("ferrite certs revoke", () => {
  it("revokes all valid certificates with the given name, and increments the CRL number (S35)", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    await certs("client", "other", "--out", directory);
    const first = serialOf("client-app.crt");
    await certs("renew", "app", "--out", directory);
    const second = serialOf("client-app.crt");
    const lines = await certs(
      "revoke",
      "client-app",
      "--reason",
      "keyCompromise",
      "--out",
      directory,
    );
    expect(lines.filter((line) => line.startsWith("Revoked: CN=app"))).toHaveLength(2);
    expect(revokedSerials().toSorted()).toEqual([first, second].toSorted());
    const list = readRevocationList(readFileSync(path("ca.crl"), "utf8"), "ca.crl");
    expect(list).toMatchObject({ number: 1n, revocations: [{ reason: "keyCompromise" }, {}] });
    await certs("crl", "--days", "7", "--out", directory);
    const next = readRevocationList(readFileSync(path("ca.crl"), "utf8"), "ca.crl");
    expect(next.number).toBe(2n);
    expect(next.revocations).toHaveLength(2);
    expect(Math.round((next.nextUpdateMs! - Date.now()) / DAY_MS)).toBe(7);
    expect(index().crlNumber).toBe(2);
    expect(statSync(path("ca-index.json")).mode & 0o777).toBe(0o600);
  });

  it("accepts several certificate files or serial numbers at once, even if ca-index.json does not list them", async () => {
    await newAuthority();
    await certs("node", "node-1", "--out", directory);
    await certs("renew", "node-1", "--out", directory);
    await certs("client", "app", "--out", directory);
    const [old, app] = [serialOf("node-1.crt.old"), serialOf("client-app.crt")];
    rmSync(path("ca-index.json"));
    const colons = app.toUpperCase().match(/../g)!.join(":");
    await certs("revoke", path("node-1.crt.old"), colons, "--out", directory);
    expect(revokedSerials().toSorted()).toEqual([app, old].toSorted());
    await expect(certs("revoke", app, "--out", directory)).rejects.toThrow(/already revoked on/);
  });

  it("keeps earlier revocations in the CRL when ca-index.json is lost", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    await certs("revoke", "app", "--out", directory);
    const serial = serialOf("client-app.crt");
    rmSync(path("ca-index.json"));
    await certs("client", "next", "--out", directory);
    await certs("crl", "--out", directory);
    expect(revokedSerials()).toEqual([serial]);
    const list = readRevocationList(readFileSync(path("ca.crl"), "utf8"), "ca.crl");
    expect(list.number).toBe(2n);
    expect(index().certificates.find((entry) => entry.serial === serial)?.revokedAt).not.toBeNull();
  });

  it("refuses the CA itself, another CA's certificate and unknown names, and changes nothing", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    const other = path("other");
    await certs("gen", "n1", "--out", other);
    const asked = (target: string): Promise<string[]> =>
      certs("revoke", "app", target, "--out", directory);
    await expect(asked(path("ca.crt"))).rejects.toThrow(/is the CA itself/);
    await expect(asked(join(other, "n1", "cert.pem"))).rejects.toThrow(/only that CA can/);
    await expect(asked("nobody")).rejects.toThrow(/No certificate of "nobody" was issued here/);
    expect(existsSync(path("ca.crl"))).toBe(false);
    expect(index().certificates.every((entry) => entry.revokedAt === null)).toBe(true);
  });

  it("refuses a corrupt ca-index.json, and a ca-index.json or CRL that belongs to another CA", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    const good = readFileSync(path("ca-index.json"), "utf8");
    writeFileSync(path("ca-index.json"), good.slice(0, -20));
    await expect(certs("revoke", "app", "--out", directory)).rejects.toThrow(/is corrupt/);
    await expect(certs("client", "b", "--out", directory)).rejects.toThrow(/is corrupt/);
    expect(existsSync(path("client-b.crt"))).toBe(false);
    writeFileSync(
      path("ca-index.json"),
      good.replace(/"authority": "[0-9a-f]{8}/, '"authority": "00000000'),
    );
    await expect(certs("crl", "--out", directory)).rejects.toThrow(/belongs to a different CA/);
    writeFileSync(path("ca-index.json"), good);
    const other = path("other");
    await certs("init", "--out", other);
    await certs("crl", "--out", other);
    writeFileSync(path("ca.crl"), readFileSync(join(other, "ca.crl")));
    await expect(certs("crl", "--out", directory)).rejects.toThrow(
      /is the revocation list of another CA/,
    );
  });

  it("starts with an empty CRL after the CA is replaced", async () => {
    await newAuthority();
    await certs("client", "app", "--out", directory);
    await certs("revoke", "app", "--out", directory);
    await newAuthority("--force");
    expect(existsSync(path("ca.crl"))).toBe(false);
    expect(existsSync(path("ca.crl.old"))).toBe(true);
    await certs("crl", "--out", directory);
    expect(revokedSerials()).toEqual([]);
  });

  it("loses no update when several commands run concurrently in one directory", async () => {
    await newAuthority();
    const names = Array.from({ length: 8 }, (_, at) => `c${at}`);
    await Promise.all(names.map((name) => certs("client", name, "--out", directory)));
    expect(index().certificates).toHaveLength(names.length);
    await Promise.all(names.map((name) => certs("revoke", name, "--out", directory)));
    expect(revokedSerials()).toHaveLength(names.length);
    expect(index().crlNumber).toBe(names.length);
  });

  it.each(["0", "3651", "x"])(
    "refuses %s as the number of days for which a CRL is valid",
    async (days) => {
      expect(CRL_DAYS_MAX).toBe(3650);
      await expect(certs("crl", "--days", days, "--out", directory)).rejects.toThrow(/1 to 3650/);
    },
  );
});

describe("the lock on a certificate directory", () => {
  it("fails with the holder's process ID while it is held, names the file to remove if it is stale, and is released after use", async () => {
    const lock = path("lock");
    writeFileSync(lock, `${process.pid}\n`);
    await expect(withLock(lock, () => Promise.resolve(), 50)).rejects.toThrow(
      `Process ${process.pid} is using this directory. Wait for it to finish or, if it is not ` +
        `running on any machine, remove ${lock}.`,
    );
    // This process ID is above the operating system's maximum, so the lock counts as stale.
    writeFileSync(lock, "2147483646\n");
    await expect(withLock(lock, () => Promise.resolve())).rejects.toThrow(
      /left a stale lock and is no longer running. Remove/,
    );
    rmSync(lock);
    expect(await withLock(lock, () => Promise.resolve(7))).toBe(7);
    await expect(withLock(lock, () => Promise.reject(new Error("inside")))).rejects.toThrow(
      "inside",
    );
    expect(existsSync(lock)).toBe(false);
  });
});

describe("the DER integer codec", () => {
  it.each<[bigint, number[]]>([
    [0n, [2, 1, 0]],
    [127n, [2, 1, 0x7f]],
    [128n, [2, 2, 0, 0x80]],
    [65_536n, [2, 3, 1, 0, 0]],
  ])("encodes %s to the expected bytes and decodes it again", (value, bytes) => {
    expect([...encodeDerInteger(value)]).toEqual(bytes);
    expect(decodeDerInteger(Uint8Array.from(bytes))).toBe(value);
  });

  it("refuses negative, oversized and truncated values", () => {
    expect(() => encodeDerInteger(-1n)).toThrow("negative");
    expect(() => encodeDerInteger(1n << 160n)).toThrow("20 bytes");
    expect(encodeDerInteger((1n << 159n) - 1n)).toHaveLength(22);
    for (const bytes of [[], [2], [2, 2, 1], [4, 1, 1], [2, 1, 0x80], [2, 0]]) {
      expect(decodeDerInteger(Uint8Array.from(bytes))).toBeNull();
    }
  });
});

describe.skipIf(!hasOpenssl)("openssl", () => {
  it.each(["ecdsa-p256", "ecdsa-p384", "rsa-2048", "ed25519"])(
    "accepts (S35) the CRL and the certificates that Ferrite creates with %s keys, but rejects a revoked certificate",
    async (algorithm) => {
      await newAuthority("--algorithm", algorithm);
      for (const name of ["good", "bad"]) {
        await certs("client", name, "--algorithm", algorithm, "--out", directory);
      }
      await certs("revoke", "bad", "--reason", "superseded", "--out", directory);
      const list = openssl(
        "crl",
        "-in",
        path("ca.crl"),
        "-CAfile",
        path("ca.crt"),
        "-verify",
        "-noout",
        "-text",
      );
      expect(list.text).toContain("verify OK");
      expect(list.text).toMatch(/X509v3 CRL Number:\s+1\s/);
      expect(list.text).toMatch(/X509v3 CRL Reason Code:\s+Superseded/);
      const verify = (name: string): string =>
        openssl(
          "verify",
          "-x509_strict",
          "-purpose",
          "sslclient",
          "-crl_check",
          "-CRLfile",
          path("ca.crl"),
          "-CAfile",
          path("ca.crt"),
          path(`client-${name}.crt`),
        ).text;
      expect(verify("good")).toContain(": OK");
      expect(verify("bad")).toContain("certificate revoked");
    },
  );
});
