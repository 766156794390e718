import { mkdirSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { AUTHORITY_FILES_MAX } from "../../../src/platform/tls/limits.ts";
import {
  ecKeys,
  edKeys,
  makeAuthority,
  makeCertificate,
  makeNode,
  rsaKeys,
  type Keys,
} from "./certificate-maker.ts";
import { CredentialWorld, NODE_NAME } from "./credential-world.ts";

const PASSPHRASE = "pässword with spaces ";

describe("A private key", () => {
  const forms: readonly (readonly [string, () => Keys, "pkcs1" | "pkcs8" | "sec1"])[] = [
    ["for ECDSA in PKCS #8", ecKeys, "pkcs8"],
    ["for ECDSA in SEC 1", ecKeys, "sec1"],
    ["for RSA in PKCS #1", () => rsaKeys(2048), "pkcs1"],
    ["for RSA in PKCS #8", () => rsaKeys(2048), "pkcs8"],
    ["for Ed25519 in PKCS #8", edKeys, "pkcs8"],
  ];

  it.each(forms)("%s is accepted", async (_what, make, type) => {
    const world = new CredentialWorld();
    const keys = make();
    world.writePair(makeNode(NODE_NAME, world.authority, { keys }));
    world.write("node.key", keys.privateKey.export({ type, format: "pem" }));
    expect((await world.open()).current().generation).toBe(1);
  });

  it.each([
    ["PKCS #8", "pkcs8"],
    ["OpenSSL's old form", "sec1"],
  ] as const)(
    "that is encrypted in %s is decrypted with the first line of the passphrase file",
    async (_, type) => {
      const world = new CredentialWorld();
      const made = makeNode(NODE_NAME, world.authority);
      world.writePair(made);
      const options = {
        type,
        format: "pem",
        cipher: "aes-256-cbc",
        passphrase: PASSPHRASE,
      } as const;
      world.write("node.key", made.keys.privateKey.export(options));
      const keyPassphraseFile = world.write("passphrase", `${PASSPHRASE}\r\nanother line\n`);
      const credentials = await world.open("peers", {
        files: { ...world.files, keyPassphraseFile },
      });
      // The TLS context options hold the decrypted key.
      expect(credentials.current().contextOptions.key).toContain("BEGIN PRIVATE KEY");
    },
  );

  it("may share a file with its certificate and chain", async () => {
    const world = new CredentialWorld();
    const middle = makeAuthority("Middle", { issuer: world.authority });
    const made = makeNode(NODE_NAME, middle);
    const certFile = world.write("all.pem", made.keyPem + made.pem + middle.pem);
    const credentials = await world.open("peers", {
      files: { ...world.files, certFile, keyFile: certFile },
    });
    expect(credentials.current().contextOptions.cert).toContain(middle.pem.split("\n")[1]);
  });
});

describe("CA certificates", () => {
  it("are loaded from a file and a directory, without duplicates", async () => {
    const world = new CredentialWorld();
    const others = ["one", "two"].map((name) => makeAuthority(name));
    mkdirSync(world.path("authorities"));
    world.write("authorities/a.pem", others[0]?.pem ?? "");
    world.write("authorities/b.CRT", (others[1]?.pem ?? "") + world.authority.pem);
    world.write("authorities/c.cer", makeAuthority("binary").der);
    world.write("authorities/README", "not looked at");
    world.write("authorities/.hidden.pem", "not looked at");
    const files = { ...world.files, caDirectory: world.path("authorities") };
    const credentials = await world.open("peers", { files });
    expect(credentials.health().authoritiesUntilMs).toHaveLength(4);
  });

  it("are all loaded from a PEM file whose first character is 0, which is also the first byte of DER", async () => {
    const world = new CredentialWorld();
    const other = makeAuthority("Other");
    world.write("ca.crt", `0 s:CN = Other\n${other.pem}1 s:CN = Ours\n${world.authority.pem}`);
    const credentials = await world.open();
    expect(credentials.health().authoritiesUntilMs).toHaveLength(2);
  });

  it("may share a directory with other files, which are skipped with a warning", async () => {
    const world = new CredentialWorld();
    mkdirSync(world.path("authorities"));
    const files = { ...world.files, caFile: null, caDirectory: world.path("authorities") };
    const leaf = makeCertificate();
    world.write("authorities/snakeoil.pem", leaf.pem);
    // A directory without any CA must be refused, because clients would then not be asked for a certificate.
    await expect(world.open("clients", { files })).rejects.toMatchObject({
      code: "badAuthority",
      message: expect.stringContaining("snakeoil.pem") as string,
    });
    world.write("authorities/a.pem", world.authority.pem);
    world.write("authorities/key.pem", leaf.keyPem);
    const credentials = await world.open("clients", { files });
    expect(credentials.health()).toMatchObject({ authoritiesUntilMs: { length: 1 } });
    expect(credentials.health().warnings).toEqual([
      "tls-ca-cert-dir holds files that are not CA certificates: " +
        `${world.path("authorities/key.pem")}, ${world.path("authorities/snakeoil.pem")} ` +
        '("CN=somebody"). They were skipped.',
    ]);
  });

  it("are refused if a file in the directory is corrupt, and the error names it", async () => {
    const world = new CredentialWorld();
    mkdirSync(world.path("authorities"));
    world.write("authorities/bad.pem", world.authority.pem.slice(0, 200));
    const files = { ...world.files, caDirectory: world.path("authorities") };
    await expect(world.open("peers", { files })).rejects.toThrow(/authorities\/bad.pem/);
  });

  it("are refused if the CA directory is missing, is empty, has too many files or is not a directory", async () => {
    const world = new CredentialWorld();
    const files = { ...world.files, caDirectory: world.path("authorities") };
    await expect(world.open("peers", { files })).rejects.toMatchObject({ code: "missingFile" });
    mkdirSync(world.path("authorities"));
    await expect(world.open("peers", { files })).rejects.toMatchObject({ code: "badAuthority" });
    for (let i = 0; i <= AUTHORITY_FILES_MAX; i++) world.write(`authorities/${i}.pem`, "");
    await expect(world.open("peers", { files })).rejects.toMatchObject({
      code: "tooLarge",
    });
    const notOne = { ...world.files, caDirectory: world.path("ca.crt") };
    await expect(world.open("peers", { files: notOne })).rejects.toMatchObject({
      code: "wrongKind",
    });
  });

  it("are loaded even if there are hundreds", async () => {
    const world = new CredentialWorld();
    const keys = ecKeys();
    const many = Array.from({ length: 300 }, (_, i) => makeAuthority(`Authority ${i}`, { keys }));
    world.write("ca.crt", [world.authority, ...many].map((each) => each.pem).join("noise\n"));
    const credentials = await world.open();
    expect(credentials.health().authoritiesUntilMs).toHaveLength(301);
  });
});
