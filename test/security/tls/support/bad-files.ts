/** Cases of invalid certificate and key files for a node. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import {
  CLIENT_AUTH,
  DAY_MS,
  SERVER_AUTH,
  dnsName,
  makeAuthority,
  type CertificateOptions,
  type Made,
} from "../../../../packages/node/test/platform/tls/certificate-maker.ts";
import { sequence } from "../../../../packages/node/test/platform/tls/der-maker.ts";
import type { Use } from "../tls-cluster.ts";
import { writeSecret, type TestAuthority } from "./test-authority.ts";

/** The certificate and key files of one node, for either client or peer connections. */
export interface KeyPairPaths {
  readonly pki: TestAuthority;
  /** The node's name. */
  readonly name: string;
  readonly certFile: string;
  readonly keyFile: string;
  /** The passphrase file, which is configured only for cases with a passphrase. */
  readonly passphraseFile: string;
}

export interface BadFiles {
  readonly what: string;
  /** The file that the error message must name. */
  readonly file: "certFile" | "keyFile";
  /** The expected error message. */
  readonly expectedError: RegExp;
  /** The certificate uses to which the case applies. The default is both. */
  readonly uses?: readonly Use[];
  /** Whether a passphrase file is set. */
  readonly hasPassphrase?: boolean;
  /**
   * Writes the invalid files. It must never pass through a valid pair, which a running node could load if the test
   * stalls.
   */
  readonly invalidate: (pairPaths: KeyPairPaths) => void;
}

const PASSPHRASE = "correct horse battery staple";

/** Removes both paths, whether files or directories. */
function removePair(pairPaths: KeyPairPaths): void {
  for (const file of [pairPaths.certFile, pairPaths.keyFile])
    rmSync(file, { recursive: true, force: true });
}

export function putPair(pairPaths: KeyPairPaths, made: Made): Made {
  removePair(pairPaths);
  writeSecret(pairPaths.keyFile, made.keyPem);
  writeSecret(pairPaths.certFile, made.pem);
  return made;
}

export function putGoodPair(pairPaths: KeyPairPaths): Made {
  return putPair(pairPaths, pairPaths.pki.node(pairPaths.name));
}

/** Writes a pair with an encrypted key, and the passphrase file. */
export function putEncryptedPair(pairPaths: KeyPairPaths, passphrase: string = PASSPHRASE): Made {
  const made = pairPaths.pki.node(pairPaths.name);
  const keyPem = made.keys.privateKey.export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: PASSPHRASE,
  });
  writeSecret(pairPaths.passphraseFile, `${passphrase}\n`);
  return putPair(pairPaths, { ...made, keyPem: keyPem });
}

function certificate(changes: CertificateOptions): BadFiles["invalidate"] {
  return (pairPaths) => void putPair(pairPaths, pairPaths.pki.node(pairPaths.name, changes));
}

function content(
  file: "certFile" | "keyFile",
  make: (good: Made) => string,
): BadFiles["invalidate"] {
  return (pairPaths) => {
    const good = pairPaths.pki.node(pairPaths.name);
    putPair(pairPaths, { ...good, [file === "certFile" ? "pem" : "keyPem"]: make(good) });
  };
}

export const BAD_FILES: readonly BadFiles[] = [
  {
    what: "a key that belongs to another certificate",
    file: "keyFile",
    expectedError: /does not belong to/,
    invalidate: (pairPaths) => {
      const { keyPem } = pairPaths.pki.node(pairPaths.name);
      putPair(pairPaths, { ...pairPaths.pki.node(pairPaths.name), keyPem });
    },
  },
  {
    what: "a truncated certificate",
    file: "certFile",
    expectedError: /truncated/,
    invalidate: content("certFile", ({ pem }) => pem.slice(0, pem.length / 2)),
  },
  {
    what: "a truncated key",
    file: "keyFile",
    expectedError: /truncated/,
    invalidate: content("keyFile", ({ keyPem }) => keyPem.slice(0, keyPem.length / 2)),
  },
  {
    what: "an empty certificate",
    file: "certFile",
    expectedError: /is empty/,
    invalidate: content("certFile", () => ""),
  },
  {
    what: "an empty key",
    file: "keyFile",
    expectedError: /is empty/,
    invalidate: content("keyFile", () => ""),
  },
  {
    what: "garbage for a certificate",
    file: "certFile",
    expectedError: /holds no certificate/,
    invalidate: content("certFile", () => "\u0001\u0002 neither PEM nor DER \u0003"),
  },
  {
    what: "garbage for a key",
    file: "keyFile",
    expectedError: /holds no private key/,
    invalidate: content("keyFile", () => "\u0001\u0002 neither PEM nor DER \u0003"),
  },
  {
    what: "no certificate file",
    file: "certFile",
    expectedError: /does not exist/,
    invalidate: (pairPaths) => {
      const { keyPem } = pairPaths.pki.node(pairPaths.name);
      removePair(pairPaths);
      writeSecret(pairPaths.keyFile, keyPem);
    },
  },
  {
    what: "a directory for a key",
    file: "keyFile",
    expectedError: /is a directory/,
    invalidate: (pairPaths) => {
      const { pem } = pairPaths.pki.node(pairPaths.name);
      removePair(pairPaths);
      writeSecret(pairPaths.certFile, pem);
      mkdirSync(pairPaths.keyFile);
    },
  },
  ...unreadable(),
  {
    what: "an expired certificate",
    file: "certFile",
    expectedError: /expired on .*Make a new one/,
    invalidate: certificate({ untilMs: Date.now() - 1000 }),
  },
  {
    what: "a certificate that is not valid yet",
    file: "certFile",
    expectedError: /in the future/,
    invalidate: certificate({ fromMs: Date.now() + DAY_MS }),
  },
  {
    what: "a client's certificate",
    file: "certFile",
    expectedError: /does not allow serverAuth/,
    invalidate: certificate({ usages: [CLIENT_AUTH] }),
  },
  {
    what: "a server-only certificate",
    file: "certFile",
    expectedError: /does not allow clientAuth/,
    uses: ["peer"],
    invalidate: certificate({ usages: [SERVER_AUTH] }),
  },
  {
    what: "the certificate of another node",
    file: "certFile",
    expectedError: /it covers: another-node.*ferrite certs node/,
    uses: ["peer"],
    invalidate: certificate({ alternativeNames: sequence(dnsName("another-node")) }),
  },
  {
    what: "a certificate from another CA",
    file: "certFile",
    expectedError: /does not chain to a CA/,
    uses: ["peer"],
    invalidate: certificate({ issuer: makeAuthority("Another authority") }),
  },
  {
    what: "an encrypted key without a passphrase",
    file: "keyFile",
    expectedError: /is encrypted: put its passphrase into a file and set/,
    invalidate: (pairPaths) => void putEncryptedPair(pairPaths),
  },
  {
    what: "a wrong passphrase",
    file: "keyFile",
    expectedError: /cannot be opened with the passphrase/,
    hasPassphrase: true,
    invalidate: (pairPaths) => void putEncryptedPair(pairPaths, "wrong"),
  },
];

/** Root can read any file, so the case of an unreadable file is left out when the tests run as root. */
function unreadable(): readonly BadFiles[] {
  if (process.getuid?.() === 0) return [];
  return [
    {
      what: "an unreadable key",
      file: "keyFile",
      expectedError: /permission denied/,
      invalidate: (pairPaths) => {
        const { pem, keyPem } = pairPaths.pki.node(pairPaths.name);
        removePair(pairPaths);
        writeSecret(pairPaths.certFile, pem);
        writeFileSync(pairPaths.keyFile, keyPem, { mode: 0 });
      },
    },
  ];
}
