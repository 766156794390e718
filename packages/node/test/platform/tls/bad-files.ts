/** Cases of invalid certificate files, each with its expected error. */
import { chmodSync, mkdirSync, rmSync } from "node:fs";
import type { CertificateErrorCode } from "../../../src/platform/tls/errors.ts";
import { FILE_BYTES_MAX } from "../../../src/platform/tls/limits.ts";
import type { TlsFiles } from "../../../src/platform/tls/source.ts";
import {
  ALGORITHMS,
  CLIENT_AUTH,
  DAY_MS,
  edKeys,
  makeAuthority,
  makeCertificate,
  makeNode,
  rsaKeys,
  SERVER_AUTH,
  type CertificateOptions,
} from "./certificate-maker.ts";
import { NODE_NAME, type CredentialWorld } from "./credential-world.ts";

export interface BadFiles {
  readonly what: string;
  readonly code: CertificateErrorCode;
  /** The expected message, besides the setting and path. */
  readonly says: RegExp;
  readonly spoil: (world: CredentialWorld) => void;
  /** Non-default file settings, whose files are valid before `spoil`. */
  readonly files?: (world: CredentialWorld) => TlsFiles;
}

const PASSPHRASE = "correct horse";

function certificate(changes: CertificateOptions): BadFiles["spoil"] {
  return (world) => world.writePair(makeNode(NODE_NAME, world.authority, changes));
}

function encryptedKey(world: CredentialWorld): void {
  const made = makeNode(NODE_NAME, world.authority);
  world.writePair(made);
  const pem = made.keys.privateKey.export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: PASSPHRASE,
  });
  world.write("node.key", pem);
}

function withPassphraseFile(world: CredentialWorld): TlsFiles {
  return { ...world.files, keyPassphraseFile: world.write("passphrase", `${PASSPHRASE}\n`) };
}

export const BAD_FILES: readonly BadFiles[] = [
  {
    what: "a key that is not the certificate's",
    code: "keyMismatch",
    says: /does not belong to/,
    spoil: (world) => world.write("node.key", makeNode(NODE_NAME, world.authority).keyPem),
  },
  {
    what: "a key of another algorithm",
    code: "keyMismatch",
    says: /does not belong to .*\(ed25519 and ec\)/,
    spoil: (world) =>
      world.write("node.key", edKeys().privateKey.export({ type: "pkcs8", format: "pem" })),
  },
  {
    what: "a certificate that is not the first of its file",
    code: "keyMismatch",
    says: /at position 2: it must come first/,
    spoil(world) {
      const made = makeNode(NODE_NAME, world.authority);
      world.writePair(made);
      world.write("node.crt", world.authority.pem + made.pem);
    },
  },
  {
    what: "a truncated certificate",
    code: "malformedCertificate",
    says: /truncated/,
    spoil(world) {
      const made = makeNode(NODE_NAME, world.authority);
      world.writePair(made);
      world.write("node.crt", made.pem.slice(0, made.pem.length / 2));
    },
  },
  {
    what: "a corrupt certificate",
    code: "malformedCertificate",
    says: /corrupt/,
    spoil: (world) =>
      world.write("node.crt", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"),
  },
  {
    what: "a truncated key",
    code: "malformedKey",
    says: /truncated/,
    spoil(world) {
      const { keyPem } = makeNode(NODE_NAME, world.authority);
      world.write("node.key", keyPem.slice(0, keyPem.length / 2));
    },
  },
  {
    what: "a key file with a certificate in it",
    code: "malformedKey",
    says: /no private key \(it holds: certificate\)/,
    spoil: (world) => world.write("node.key", world.authority.pem),
  },
  {
    what: "a certificate file with a key in it",
    code: "malformedCertificate",
    says: /no certificate .*\(it holds: private key\)/,
    spoil: (world) => world.write("node.crt", world.authority.keyPem),
  },
  {
    what: "an empty certificate",
    code: "empty",
    says: /is empty/,
    spoil: (world) => world.write("node.crt", ""),
  },
  {
    what: "an empty key",
    code: "empty",
    says: /is empty/,
    spoil: (world) => world.write("node.key", ""),
  },
  {
    what: "a missing certificate",
    code: "missingFile",
    says: /does not exist/,
    spoil: (world) => rmSync(world.path("node.crt")),
  },
  {
    what: "a missing CA file",
    code: "missingFile",
    says: /does not exist/,
    spoil: (world) => rmSync(world.path("ca.crt")),
  },
  {
    what: "a directory instead of a file",
    code: "wrongKind",
    says: /is a directory/,
    spoil(world) {
      rmSync(world.path("node.key"));
      mkdirSync(world.path("node.key"));
    },
  },
  {
    what: "a file where a directory is on the way",
    code: "wrongKind",
    says: /is not a directory/,
    spoil: () => undefined,
    files: (world) => ({ ...world.files, certFile: `${world.path("node.crt")}/inside.crt` }),
  },
  {
    what: "a file that is far too large",
    code: "tooLarge",
    says: /more than 1048576 bytes/,
    spoil: (world) => world.write("node.crt", Buffer.alloc(FILE_BYTES_MAX + 1, 0x20)),
  },
  {
    what: "an expired certificate",
    code: "expired",
    says: /expired on/,
    spoil: certificate({ untilMs: Date.now() - 1000 }),
  },
  {
    what: "a certificate that is not valid yet",
    code: "notYetValid",
    says: /in the future/,
    spoil: certificate({ fromMs: Date.now() + DAY_MS }),
  },
  {
    what: "a client's certificate",
    code: "wrongUse",
    says: /does not allow serverAuth/,
    spoil: certificate({ usages: [CLIENT_AUTH] }),
  },
  {
    what: "a certificate that may only be a server",
    code: "wrongUse",
    says: /does not allow clientAuth/,
    spoil: certificate({ usages: [SERVER_AUTH] }),
  },
  {
    what: "a certificate of another name",
    code: "wrongName",
    says: /it covers: n2/,
    spoil: certificate({ dnsNames: ["n2"] }),
  },
  {
    what: "a certificate from another CA",
    code: "untrusted",
    says: /does not chain to a CA in/,
    spoil: (world) => world.writePair(makeNode(NODE_NAME, makeAuthority("Another"))),
  },
  {
    what: "a certificate from another CA of the same name",
    code: "untrusted",
    says: /does not chain to a CA in/,
    spoil: (world) => world.writePair(makeNode(NODE_NAME, makeAuthority("Test authority"))),
  },
  {
    what: "a short RSA key",
    code: "weak",
    says: /RSA key of 1024 bits/,
    spoil: certificate({ keys: rsaKeys(1024) }),
  },
  {
    what: "a signature with SHA-1",
    code: "weak",
    says: /signed with SHA-1/,
    spoil(world) {
      const authority = makeAuthority("Old authority", { keys: rsaKeys(2048) });
      world.write("ca.crt", authority.pem);
      world.writePair(makeNode(NODE_NAME, authority, { algorithm: ALGORITHMS.rsaSha1 }));
    },
  },
  {
    what: "a CA certificate that is not a CA",
    code: "badAuthority",
    says: /is not a CA/,
    spoil: (world) => world.write("ca.crt", makeCertificate().pem),
  },
  {
    what: "a CA whose issuer has expired",
    code: "badAuthority",
    says: /"CN=Below" together with its issuing CA, which has expired: renew that CA, or leave it out/,
    spoil: (world) => {
      const ended = makeAuthority("Ended", { untilMs: world.clock.nowMs() - 1000 });
      world.write("ca.crt", makeAuthority("Below", { issuer: ended }).pem + ended.pem);
    },
  },
  {
    what: "only expired CAs",
    code: "badAuthority",
    says: /only CA certificates that have expired/,
    spoil: (world) =>
      world.write("ca.crt", makeAuthority("Old", { untilMs: world.clock.nowMs() - 1000 }).pem),
  },
  {
    what: "a truncated CA file",
    code: "malformedCertificate",
    says: /truncated/,
    spoil: (world) => world.write("ca.crt", world.authority.pem.slice(0, -40)),
  },
  {
    what: "an encrypted key without a passphrase",
    code: "passphraseMissing",
    says: /is encrypted: put its passphrase into a file/,
    spoil: encryptedKey,
  },
  {
    what: "a wrong passphrase",
    code: "passphraseWrong",
    says: /cannot be opened with the passphrase/,
    files: withPassphraseFile,
    spoil(world) {
      encryptedKey(world);
      world.write("passphrase", "wrong\n");
    },
  },
  {
    what: "a CRL file without a CRL",
    code: "badRevocationList",
    says: /holds no revocation list/,
    spoil: (world) => world.write("list.crl", world.authority.pem),
    files: (world) => ({ ...world.files, crlFile: world.path("list.crl") }),
  },
];

/** This case does not work as root, which can read any file. */
export const UNREADABLE: BadFiles = {
  what: "a key that may not be read",
  code: "unreadable",
  says: /permission denied/,
  spoil: (world) => chmodSync(world.path("node.key"), 0),
};
