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

/** The certificate and key files of one node for one use. */
export interface Place {
  readonly pki: TestAuthority;
  /** The node's name. */
  readonly name: string;
  readonly certFile: string;
  readonly keyFile: string;
  /** Configured only for cases with a passphrase. */
  readonly passphraseFile: string;
}

export interface BadFiles {
  readonly what: string;
  /** The file that the error message must name. */
  readonly file: "certFile" | "keyFile";
  /** The expected error message. */
  readonly says: RegExp;
  /** The certificate uses to which the case applies. The default is both. */
  readonly uses?: readonly Use[];
  /** Whether a passphrase file is set. */
  readonly hasPassphrase?: boolean;
  /**
   * Writes the invalid files. It must never pass through a valid pair, which a running node could load if the test
   * stalls.
   */
  readonly spoil: (place: Place) => void;
}

const PASSPHRASE = "correct horse battery staple";

/** Removes both paths, whether files or directories. */
function removePair(place: Place): void {
  for (const file of [place.certFile, place.keyFile])
    rmSync(file, { recursive: true, force: true });
}

export function putPair(place: Place, made: Made): Made {
  removePair(place);
  writeSecret(place.keyFile, made.keyPem);
  writeSecret(place.certFile, made.pem);
  return made;
}

export function putGoodPair(place: Place): Made {
  return putPair(place, place.pki.node(place.name));
}

/** Writes a pair with an encrypted key, and the passphrase file. */
export function putEncryptedPair(place: Place, passphrase: string = PASSPHRASE): Made {
  const made = place.pki.node(place.name);
  const keyPem = made.keys.privateKey.export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: PASSPHRASE,
  });
  writeSecret(place.passphraseFile, `${passphrase}\n`);
  return putPair(place, { ...made, keyPem: keyPem });
}

function certificate(changes: CertificateOptions): BadFiles["spoil"] {
  return (place) => void putPair(place, place.pki.node(place.name, changes));
}

function content(file: "certFile" | "keyFile", make: (good: Made) => string): BadFiles["spoil"] {
  return (place) => {
    const good = place.pki.node(place.name);
    putPair(place, { ...good, [file === "certFile" ? "pem" : "keyPem"]: make(good) });
  };
}

export const BAD_FILES: readonly BadFiles[] = [
  {
    what: "a key that belongs to another certificate",
    file: "keyFile",
    says: /does not belong to/,
    spoil: (place) => {
      const { keyPem } = place.pki.node(place.name);
      putPair(place, { ...place.pki.node(place.name), keyPem });
    },
  },
  {
    what: "a truncated certificate",
    file: "certFile",
    says: /truncated/,
    spoil: content("certFile", ({ pem }) => pem.slice(0, pem.length / 2)),
  },
  {
    what: "a truncated key",
    file: "keyFile",
    says: /truncated/,
    spoil: content("keyFile", ({ keyPem }) => keyPem.slice(0, keyPem.length / 2)),
  },
  {
    what: "an empty certificate",
    file: "certFile",
    says: /is empty/,
    spoil: content("certFile", () => ""),
  },
  {
    what: "an empty key",
    file: "keyFile",
    says: /is empty/,
    spoil: content("keyFile", () => ""),
  },
  {
    what: "garbage for a certificate",
    file: "certFile",
    says: /holds no certificate/,
    spoil: content("certFile", () => "\u0001\u0002 neither PEM nor DER \u0003"),
  },
  {
    what: "garbage for a key",
    file: "keyFile",
    says: /holds no private key/,
    spoil: content("keyFile", () => "\u0001\u0002 neither PEM nor DER \u0003"),
  },
  {
    what: "no certificate file",
    file: "certFile",
    says: /does not exist/,
    spoil: (place) => {
      const { keyPem } = place.pki.node(place.name);
      removePair(place);
      writeSecret(place.keyFile, keyPem);
    },
  },
  {
    what: "a directory for a key",
    file: "keyFile",
    says: /is a directory/,
    spoil: (place) => {
      const { pem } = place.pki.node(place.name);
      removePair(place);
      writeSecret(place.certFile, pem);
      mkdirSync(place.keyFile);
    },
  },
  ...unreadable(),
  {
    what: "an expired certificate",
    file: "certFile",
    says: /expired on .*Make a new one/,
    spoil: certificate({ untilMs: Date.now() - 1000 }),
  },
  {
    what: "a certificate that is not valid yet",
    file: "certFile",
    says: /in the future/,
    spoil: certificate({ fromMs: Date.now() + DAY_MS }),
  },
  {
    what: "a client's certificate",
    file: "certFile",
    says: /does not allow serverAuth/,
    spoil: certificate({ usages: [CLIENT_AUTH] }),
  },
  {
    what: "a server-only certificate",
    file: "certFile",
    says: /does not allow clientAuth/,
    uses: ["peer"],
    spoil: certificate({ usages: [SERVER_AUTH] }),
  },
  {
    what: "the certificate of another node",
    file: "certFile",
    says: /it covers: another-node.*ferrite certs node/,
    uses: ["peer"],
    spoil: certificate({ alternativeNames: sequence(dnsName("another-node")) }),
  },
  {
    what: "a certificate from another CA",
    file: "certFile",
    says: /does not chain to a CA/,
    uses: ["peer"],
    spoil: certificate({ issuer: makeAuthority("Another authority") }),
  },
  {
    what: "an encrypted key without a passphrase",
    file: "keyFile",
    says: /is encrypted: put its passphrase into a file and set/,
    spoil: (place) => void putEncryptedPair(place),
  },
  {
    what: "a wrong passphrase",
    file: "keyFile",
    says: /cannot be opened with the passphrase/,
    hasPassphrase: true,
    spoil: (place) => void putEncryptedPair(place, "wrong"),
  },
];

/** Root can read any file, so only the cases of a missing file and a directory run then. */
function unreadable(): readonly BadFiles[] {
  if (process.getuid?.() === 0) return [];
  return [
    {
      what: "an unreadable key",
      file: "keyFile",
      says: /permission denied/,
      spoil: (place) => {
        const { pem, keyPem } = place.pki.node(place.name);
        removePair(place);
        writeSecret(place.certFile, pem);
        writeFileSync(place.keyFile, keyPem, { mode: 0 });
      },
    },
  ];
}
