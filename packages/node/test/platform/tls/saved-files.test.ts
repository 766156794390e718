/** Tests certificate files in the forms in which editors, mail programs, shells and container tools save them. */
import { describe, expect, it } from "vitest";
import { CertificateError } from "../../../src/platform/tls/errors.ts";
import { der, identifier, integer, octets, sequence } from "./der-maker.ts";
import {
  ecKeys,
  edKeys,
  makeAuthority,
  makeList,
  makeListDer,
  makeNode,
  rsaKeys,
} from "./certificate-maker.ts";
import { CredentialWorld, NODE_NAME } from "./credential-world.ts";

type Rewrite = (pem: string) => string | Buffer;

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le");
const block = (label: string, bytes: Buffer): string =>
  `-----BEGIN ${label}-----\n${bytes.toString("base64")}\n-----END ${label}-----\n`;

const FORMS: readonly (readonly [string, Rewrite])[] = [
  ["with a byte order mark", (pem) => `\ufeff${pem}`],
  ["with Windows line ends", (pem) => pem.replaceAll("\n", "\r\n")],
  ["with the line ends of old Macs", (pem) => pem.replaceAll("\n", "\r")],
  [
    "in UTF-16, as PowerShell redirection writes them",
    (pem) => utf16(pem.replaceAll("\n", "\r\n")),
  ],
  ["in UTF-16BE", (pem) => utf16(pem).swap16()],
  ["after text that begins with 0", (pem) => `0 s:CN = node1\n   i:CN = ca\n${pem}`],
  ["after text in Windows-1252", (pem) => Buffer.from(`Autorit\xe9 de test\n${pem}`, "latin1")],
  ["with trailing text", (pem) => `${pem}\nBag Attributes\n    friendlyName: node1\n`],
  ["with trailing whitespace", (pem) => pem.replaceAll("\n", "  \t\n")],
  ["indented, as in YAML", (pem) => `tls.crt: |\n${pem.replaceAll(/^/gm, "    ")}`],
  ["on one line, as an unquoted shell variable expands", (pem) => pem.replaceAll("\n", " ")],
  [String.raw`with \n written out, as env files have it`, (pem) => JSON.stringify(pem)],
  [String.raw`with \r\n written out`, (pem) => JSON.stringify(pem.replaceAll("\n", "\r\n"))],
];

describe("Certificates, keys, CAs and revocation lists are accepted", () => {
  it.each(FORMS)("%s", async (_form, rewrite) => {
    const world = new CredentialWorld();
    const other = makeAuthority("Another");
    const made = makeNode(NODE_NAME, world.authority);
    world.write("node.crt", rewrite(made.pem));
    world.write("node.key", rewrite(made.keyPem));
    world.write("ca.crt", rewrite(other.pem + world.authority.pem));
    const crlFile = world.write("list.crl", rewrite(makeList(world.authority)));
    const credentials = await world.open("peers", { files: { ...world.files, crlFile } });
    expect(credentials.current().certificate.raw.equals(made.der)).toBe(true);
    expect(credentials.health().authoritiesUntilMs).toHaveLength(2);
    expect(credentials.health().listsUntilMs).toHaveLength(1);
    expect(world.alarms).toEqual([]);
  });

  it("in DER, even if one file holds several", async () => {
    const world = new CredentialWorld();
    const other = makeAuthority("Another");
    const made = makeNode(NODE_NAME, world.authority);
    world.write("node.crt", made.der);
    world.write("node.key", made.keys.privateKey.export({ type: "pkcs8", format: "der" }));
    world.write("ca.crt", Buffer.concat([other.der, world.authority.der, Buffer.from("\r\n")]));
    const crlFile = world.write("list.crl", makeListDer(world.authority));
    const credentials = await world.open("peers", { files: { ...world.files, crlFile } });
    expect(credentials.current().certificate.raw.equals(made.der)).toBe(true);
    expect(credentials.health().authoritiesUntilMs).toHaveLength(2);
  });

  it.each(["pkcs1", "sec1"] as const)("with a DER key in the format %s", async (type) => {
    const world = new CredentialWorld();
    const keys = type === "pkcs1" ? rsaKeys(2048) : ecKeys();
    world.writePair(makeNode(NODE_NAME, world.authority, { keys }));
    world.write("node.key", keys.privateKey.export({ type, format: "der" }));
    await expect(world.open()).resolves.toBeDefined();
  });

  it("if the key file holds other keys besides the certificate's key", async () => {
    const world = new CredentialWorld();
    const made = makeNode(NODE_NAME, world.authority);
    const other = edKeys().privateKey.export({ type: "pkcs8", format: "pem" });
    world.writePair(made);
    world.write("node.key", other + made.keyPem + other);
    expect((await world.open()).current().contextOptions.key).toBe(made.keyPem);
  });
});

describe("A certificate in OpenSSL's TRUSTED CERTIFICATE format", () => {
  const aux = (...settings: readonly Buffer[]): Buffer => sequence(...settings);
  const alias = der(0x0c, Buffer.from("our authority"));

  it.each([
    ["without settings", Buffer.alloc(0)],
    ["with a name", aux(alias)],
  ])("%s is accepted as a CA, with a warning", async (_what, settings) => {
    const world = new CredentialWorld();
    const trusted = block("TRUSTED CERTIFICATE", Buffer.concat([world.authority.der, settings]));
    world.write("ca.crt", makeAuthority("Another").pem + trusted);
    const credentials = await world.open();
    expect(credentials.health().authoritiesUntilMs).toHaveLength(2);
    expect(credentials.health().warnings).toEqual([
      expect.stringMatching(/ca\.crt has a TRUSTED CERTIFICATE .*CN=Test authority/),
    ]);
    expect(world.alarms).toHaveLength(1);
  });

  it("is refused if it has trust or reject settings, and the error says which certificate it is", async () => {
    const world = new CredentialWorld();
    const serverAuth = identifier("1.3.6.1.5.5.7.3.1");
    for (const settings of [aux(sequence(serverAuth)), aux(der(0xa0, serverAuth), alias)]) {
      const bytes = Buffer.concat([world.authority.der, settings]);
      world.write("ca.crt", world.authority.pem + block("TRUSTED CERTIFICATE", bytes));
      await expect(world.open()).rejects.toThrow(
        /Certificate 2 in peer-tls-ca-cert-file .* TRUSTED CERTIFICATE .*openssl x509/,
      );
    }
  });
});

describe("A TLS file of the wrong type causes an error that explains the mistake", () => {
  const pkcs7 = sequence(identifier("1.2.840.113549.1.7.2"), der(0xa0, sequence()));
  const padding = octets(Buffer.alloc(300));
  const pkcs12 = sequence(integer(3), sequence(identifier("1.2.840.113549.1.7.1"), padding));
  const request = sequence(
    sequence(integer(0), sequence(), sequence(), der(0xa0)),
    sequence(identifier("1.2.840.10045.4.3.2")),
    der(0x03, Buffer.alloc(8)),
  );
  const jks = Buffer.concat([Buffer.from("feedfeed00000002", "hex"), Buffer.alloc(100)]);

  it.each<[string, "node.crt" | "node.key" | "ca.crt", string | Buffer, RegExp]>([
    ["PKCS#12 as certificate", "node.crt", pkcs12, /PKCS#12 .*openssl pkcs12 -in .* -nokeys/],
    ["PKCS#12 as key", "node.key", pkcs12, /PKCS#12 .*openssl pkcs12 -in .* -nocerts -nodes/],
    ["PKCS#12 as CA file", "ca.crt", pkcs12, /PKCS#12 .*openssl pkcs12 -in .* -cacerts/],
    ["PKCS#7", "node.crt", block("PKCS7", pkcs7), /pkcs7\): .*openssl pkcs7 -in .* -print_certs/],
    ["PKCS#7 in DER", "node.crt", pkcs7, /pkcs7\): .*openssl pkcs7 -inform der -in/],
    ["a Java key store", "node.crt", jks, /Java key store .*keytool -importkeystore/],
    [
      "a certificate signing request",
      "node.crt",
      block("CERTIFICATE REQUEST", request),
      /request\): .* the CA issued/,
    ],
    [
      "a certificate signing request in DER",
      "node.crt",
      request,
      /certificate request\): .* the CA issued/,
    ],
    ["a zip archive", "ca.crt", Buffer.from("504b030400", "hex"), /is not a text file/],
    [
      "a web page",
      "ca.crt",
      "<!DOCTYPE html><title>Sign in</title>",
      /holds no certificate in PEM form/,
    ],
    [
      "PEM in base64, as kubectl shows it",
      "node.crt",
      Buffer.from(makeAuthority("x").pem).toString("base64"),
      /base64-encoded .*base64 -d/,
    ],
    ["text", "node.crt", "see the wiki\n", /holds no certificate in PEM form/],
    ["truncated DER", "node.crt", Buffer.from("3082012030820100a003", "hex"), /truncated/],
    [
      "PEM whose dashes a word processor has replaced",
      "node.crt",
      makeAuthority("x").pem.replaceAll("--", "\u2013"),
      /truncated or corrupt/,
    ],
  ])("%s", async (_what, name, content, expectedMessage) => {
    const world = new CredentialWorld();
    world.write(name, content);
    const error: unknown = await world.open().catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(CertificateError);
    expect(String(error)).toMatch(expectedMessage);
    expect(String(error)).toContain(world.path(name));
  });

  it("a swapped certificate and key", async () => {
    const world = new CredentialWorld();
    const files = { ...world.files, certFile: world.files.keyFile, keyFile: world.files.certFile };
    const error = await world.open("peers", { files }).catch((reason: unknown) => reason);
    expect((error as CertificateError).problems.map(({ text }) => text)).toEqual([
      expect.stringMatching(/tls-cert-file .*are certificate and key swapped\?/),
      expect.stringMatching(/tls-key-file .*are certificate and key swapped\?/),
    ]);
  });

  it("a PKCS#7 bundle among the CA files, whose certificates would otherwise be skipped", async () => {
    const world = new CredentialWorld();
    world.write("ca.crt", world.authority.pem + block("PKCS7", pkcs7));
    await expect(world.open()).rejects.toThrow(/openssl pkcs7/);
  });
});

describe("A passphrase", () => {
  it("that is wrong and in quotes causes a hint about the quotes, and is not revealed", async () => {
    const world = new CredentialWorld();
    const made = makeNode(NODE_NAME, world.authority);
    const passphrase = "correct horse";
    world.writePair(made);
    world.write(
      "node.key",
      made.keys.privateKey.export({
        type: "pkcs8",
        format: "pem",
        cipher: "aes-256-cbc",
        passphrase,
      }),
    );
    const keyPassphraseFile = world.write("passphrase", `"${passphrase}"\r\n`);
    const files = { ...world.files, keyPassphraseFile };
    const error: unknown = await world.open("peers", { files }).catch((reason: unknown) => reason);
    expect(String(error)).toMatch(/passphrase in .*in quotes.*: remove the quotes/);
    expect(String(error)).not.toContain(passphrase);
    world.write("passphrase", utf16(`${passphrase}\r\n`));
    await expect(world.open("peers", { files })).resolves.toBeDefined();
  });
});

describe("A certificate file that lacks the intermediate CA", () => {
  const root = makeAuthority("Root");
  const middle = makeAuthority("Middle", { issuer: root });

  it("causes a warning that names the missing CA when it is loaded for client connections", async () => {
    const world = new CredentialWorld();
    world.write("ca.crt", root.pem);
    world.writePair(makeNode(NODE_NAME, middle));
    const credentials = await world.open("clients");
    expect(credentials.health().warnings).toEqual([expect.stringContaining(`"CN=Middle"`)]);
    expect(world.alarms).toHaveLength(1);

    world.writePair(makeNode(NODE_NAME, middle), middle);
    await credentials.reload("signal");
    expect(credentials.health().warnings).toEqual([]);
    expect(world.alarms).toHaveLength(1);
  });

  it("causes no warning if the intermediate is in the CA file, because OpenSSL then adds it to the chain", async () => {
    const world = new CredentialWorld();
    world.write("ca.crt", root.pem + middle.pem);
    world.writePair(makeNode(NODE_NAME, middle));
    expect((await world.open("clients")).health().warnings).toEqual([]);
  });

  it("is refused for peer connections, and the error names the missing CA", async () => {
    const world = new CredentialWorld();
    world.write("ca.crt", root.pem);
    world.writePair(makeNode(NODE_NAME, middle));
    await expect(world.open("peers")).rejects.toThrow(/certificate of "CN=Middle".* is in neither/);
  });
});
