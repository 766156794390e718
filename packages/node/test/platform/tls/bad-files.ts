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
  /** The text that the error must contain, besides the setting's name and the path. */
  readonly expectedMessage: RegExp;
  readonly corrupt: (world: CredentialWorld) => void;
  /** File settings that differ from the default. Their files are valid until the case corrupts them. */
  readonly files?: (world: CredentialWorld) => TlsFiles;
}

const PASSPHRASE = "correct horse";

function certificate(changes: CertificateOptions): BadFiles["corrupt"] {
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
    expectedMessage: /does not belong to/,
    corrupt: (world) => world.write("node.key", makeNode(NODE_NAME, world.authority).keyPem),
  },
  {
    what: "a key of another algorithm",
    code: "keyMismatch",
    expectedMessage: /does not belong to .*\(ed25519 and ec\)/,
    corrupt: (world) =>
      world.write("node.key", edKeys().privateKey.export({ type: "pkcs8", format: "pem" })),
  },
  {
    what: "a certificate that is not the first of its file",
    code: "keyMismatch",
    expectedMessage: /at position 2: it must come first/,
    corrupt(world) {
      const made = makeNode(NODE_NAME, world.authority);
      world.writePair(made);
      world.write("node.crt", world.authority.pem + made.pem);
    },
  },
  {
    what: "a truncated certificate",
    code: "malformedCertificate",
    expectedMessage: /truncated/,
    corrupt(world) {
      const made = makeNode(NODE_NAME, world.authority);
      world.writePair(made);
      world.write("node.crt", made.pem.slice(0, made.pem.length / 2));
    },
  },
  {
    what: "a corrupt certificate",
    code: "malformedCertificate",
    expectedMessage: /corrupt/,
    corrupt: (world) =>
      world.write("node.crt", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"),
  },
  {
    what: "a truncated key",
    code: "malformedKey",
    expectedMessage: /truncated/,
    corrupt(world) {
      const { keyPem } = makeNode(NODE_NAME, world.authority);
      world.write("node.key", keyPem.slice(0, keyPem.length / 2));
    },
  },
  {
    what: "a key file with a certificate in it",
    code: "malformedKey",
    expectedMessage: /no private key \(it holds: certificate\)/,
    corrupt: (world) => world.write("node.key", world.authority.pem),
  },
  {
    what: "a certificate file with a key in it",
    code: "malformedCertificate",
    expectedMessage: /no certificate .*\(it holds: private key\)/,
    corrupt: (world) => world.write("node.crt", world.authority.keyPem),
  },
  {
    what: "an empty certificate",
    code: "empty",
    expectedMessage: /is empty/,
    corrupt: (world) => world.write("node.crt", ""),
  },
  {
    what: "an empty key",
    code: "empty",
    expectedMessage: /is empty/,
    corrupt: (world) => world.write("node.key", ""),
  },
  {
    what: "a missing certificate",
    code: "missingFile",
    expectedMessage: /does not exist/,
    corrupt: (world) => rmSync(world.path("node.crt")),
  },
  {
    what: "a missing CA file",
    code: "missingFile",
    expectedMessage: /does not exist/,
    corrupt: (world) => rmSync(world.path("ca.crt")),
  },
  {
    what: "a directory instead of a file",
    code: "wrongKind",
    expectedMessage: /is a directory/,
    corrupt(world) {
      rmSync(world.path("node.key"));
      mkdirSync(world.path("node.key"));
    },
  },
  {
    what: "a file where a directory is on the way",
    code: "wrongKind",
    expectedMessage: /is not a directory/,
    corrupt: () => undefined,
    files: (world) => ({ ...world.files, certFile: `${world.path("node.crt")}/inside.crt` }),
  },
  {
    what: "a file that is far too large",
    code: "tooLarge",
    expectedMessage: /more than 1048576 bytes/,
    corrupt: (world) => world.write("node.crt", Buffer.alloc(FILE_BYTES_MAX + 1, 0x20)),
  },
  {
    what: "an expired certificate",
    code: "expired",
    expectedMessage: /expired on/,
    corrupt: certificate({ untilMs: Date.now() - 1000 }),
  },
  {
    what: "a certificate that is not valid yet",
    code: "notYetValid",
    expectedMessage: /in the future/,
    corrupt: certificate({ fromMs: Date.now() + DAY_MS }),
  },
  {
    what: "a client's certificate",
    code: "wrongUse",
    expectedMessage: /does not allow serverAuth/,
    corrupt: certificate({ usages: [CLIENT_AUTH] }),
  },
  {
    what: "a certificate that may only be a server",
    code: "wrongUse",
    expectedMessage: /does not allow clientAuth/,
    corrupt: certificate({ usages: [SERVER_AUTH] }),
  },
  {
    what: "a certificate of another name",
    code: "wrongName",
    expectedMessage: /it covers: n2/,
    corrupt: certificate({ dnsNames: ["n2"] }),
  },
  {
    what: "a certificate from another CA",
    code: "untrusted",
    expectedMessage: /does not chain to a CA in/,
    corrupt: (world) => world.writePair(makeNode(NODE_NAME, makeAuthority("Another"))),
  },
  {
    what: "a certificate from another CA of the same name",
    code: "untrusted",
    expectedMessage: /does not chain to a CA in/,
    corrupt: (world) => world.writePair(makeNode(NODE_NAME, makeAuthority("Test authority"))),
  },
  {
    what: "a short RSA key",
    code: "weak",
    expectedMessage: /RSA key of 1024 bits/,
    corrupt: certificate({ keys: rsaKeys(1024) }),
  },
  {
    what: "a signature with SHA-1",
    code: "weak",
    expectedMessage: /signed with SHA-1/,
    corrupt(world) {
      const authority = makeAuthority("Old authority", { keys: rsaKeys(2048) });
      world.write("ca.crt", authority.pem);
      world.writePair(makeNode(NODE_NAME, authority, { algorithm: ALGORITHMS.rsaSha1 }));
    },
  },
  {
    what: "a CA certificate that is not a CA",
    code: "badAuthority",
    expectedMessage: /is not a CA/,
    corrupt: (world) => world.write("ca.crt", makeCertificate().pem),
  },
  {
    what: "a CA whose issuer has expired",
    code: "badAuthority",
    expectedMessage:
      /"CN=Below" together with its issuing CA, which has expired: renew that CA, or leave it out/,
    corrupt: (world) => {
      const ended = makeAuthority("Ended", { untilMs: world.clock.nowMs() - 1000 });
      world.write("ca.crt", makeAuthority("Below", { issuer: ended }).pem + ended.pem);
    },
  },
  {
    what: "only expired CAs",
    code: "badAuthority",
    expectedMessage: /only CA certificates that have expired/,
    corrupt: (world) =>
      world.write("ca.crt", makeAuthority("Old", { untilMs: world.clock.nowMs() - 1000 }).pem),
  },
  {
    what: "a truncated CA file",
    code: "malformedCertificate",
    expectedMessage: /truncated/,
    corrupt: (world) => world.write("ca.crt", world.authority.pem.slice(0, -40)),
  },
  {
    what: "an encrypted key without a passphrase",
    code: "passphraseMissing",
    expectedMessage: /is encrypted: put its passphrase into a file/,
    corrupt: encryptedKey,
  },
  {
    what: "a wrong passphrase",
    code: "passphraseWrong",
    expectedMessage: /cannot be opened with the passphrase/,
    files: withPassphraseFile,
    corrupt(world) {
      encryptedKey(world);
      world.write("passphrase", "wrong\n");
    },
  },
  {
    what: "a CRL file without a CRL",
    code: "badRevocationList",
    expectedMessage: /holds no revocation list/,
    corrupt: (world) => world.write("list.crl", world.authority.pem),
    files: (world) => ({ ...world.files, crlFile: world.path("list.crl") }),
  },
];

/** This case does not work as root, which can read any file. */
export const UNREADABLE: BadFiles = {
  what: "a key that may not be read",
  code: "unreadable",
  expectedMessage: /permission denied/,
  corrupt: (world) => chmodSync(world.path("node.key"), 0),
};
