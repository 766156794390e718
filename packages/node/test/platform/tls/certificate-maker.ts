/** Builds keys, certificates and revocation lists for tests, including ones that no CA would sign. */
import { generateKeyPairSync, sign, type KeyObject } from "node:crypto";
import {
  bits,
  der,
  identifier,
  integer,
  nameOf,
  octets,
  sequence,
  time,
  truth,
} from "./der-maker.ts";

export const DAY_MS: number = 86_400_000;
export const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
export const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

interface Algorithm {
  readonly identifier: Buffer;
  readonly hash: string | null;
}

export const ALGORITHMS: {
  readonly ecdsaSha256: Algorithm;
  readonly rsaSha256: Algorithm;
  readonly rsaSha1: Algorithm;
  readonly ed25519: Algorithm;
} = {
  ecdsaSha256: { identifier: sequence(identifier("1.2.840.10045.4.3.2")), hash: "sha256" },
  rsaSha256: {
    identifier: sequence(identifier("1.2.840.113549.1.1.11"), der(0x05)),
    hash: "sha256",
  },
  rsaSha1: { identifier: sequence(identifier("1.2.840.113549.1.1.5"), der(0x05)), hash: "sha1" },
  ed25519: { identifier: sequence(identifier("1.3.101.112")), hash: null },
};

export interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export const ecKeys = (): Keys => generateKeyPairSync("ec", { namedCurve: "P-256" });
export const rsaKeys = (modulusLength: number): Keys =>
  generateKeyPairSync("rsa", { modulusLength });
export const edKeys = (): Keys => generateKeyPairSync("ed25519");

export interface Made {
  readonly pem: string;
  readonly der: Buffer;
  readonly keyPem: string;
  readonly keys: Keys;
  readonly subject: Buffer;
  readonly serial: bigint;
}

export interface CertificateOptions {
  readonly subject?: Buffer;
  /** If absent, the certificate is self-signed. */
  readonly issuer?: Made;
  readonly keys?: Keys;
  readonly serial?: bigint;
  readonly fromMs?: number;
  readonly untilMs?: number;
  /** If absent, the extension is omitted. */
  readonly usages?: readonly string[];
  readonly dnsNames?: readonly string[];
  /** The raw content of the subject alternative name extension. It replaces `dnsNames`. */
  readonly alternativeNames?: Buffer;
  /** If absent, the certificate is not a CA. */
  readonly authority?: { readonly pathLength?: number; readonly keyUsage?: number };
  readonly extensions?: readonly Buffer[];
  readonly algorithm?: Algorithm;
}

let nextSerial = 1000n;

export function makeCertificate(options: CertificateOptions = {}): Made {
  const { issuer } = options;
  const keys = options.keys ?? ecKeys();
  const subject = options.subject ?? nameOf("somebody");
  const serial = options.serial ?? nextSerial++;
  const signer = issuer?.keys ?? keys;
  const algorithm = options.algorithm ?? algorithmOf(signer);
  const nowMs = Date.now();
  const body = sequence(
    der(0xa0, integer(2)),
    integer(serial),
    algorithm.identifier,
    issuer?.subject ?? subject,
    sequence(time(options.fromMs ?? nowMs - DAY_MS), time(options.untilMs ?? nowMs + 90 * DAY_MS)),
    subject,
    keys.publicKey.export({ type: "spki", format: "der" }),
    der(0xa3, sequence(...extensionsOf(options))),
  );
  const bytes = sequence(body, algorithm.identifier, bits(signed(algorithm, body, signer)));
  return {
    pem: pem("CERTIFICATE", bytes),
    der: bytes,
    keyPem: keys.privateKey.export({ type: "pkcs8", format: "pem" }),
    keys,
    subject,
    serial,
  };
}

/** A CA certificate, self-signed unless `issuer` is given. */
export function makeAuthority(name: string, options: CertificateOptions = {}): Made {
  return makeCertificate({ subject: nameOf(name), authority: {}, ...options });
}

/** A node certificate like those of `ferrite certs node`. */
export function makeNode(name: string, issuer: Made, options: CertificateOptions = {}): Made {
  const usages = [SERVER_AUTH, CLIENT_AUTH];
  return makeCertificate({ subject: nameOf(name), issuer, usages, dnsNames: [name], ...options });
}

function extensionsOf(options: CertificateOptions): readonly Buffer[] {
  const { authority, usages, dnsNames, alternativeNames } = options;
  const extensions: Buffer[] = [...(options.extensions ?? [])];
  if (authority !== undefined) {
    const { pathLength, keyUsage = 0x06 } = authority;
    const limit = pathLength === undefined ? [] : [integer(pathLength)];
    extensions.push(extension("2.5.29.19", sequence(truth(), ...limit), true));
    extensions.push(extension("2.5.29.15", der(0x03, Buffer.from([0x01, keyUsage])), true));
  }
  if (usages !== undefined) {
    extensions.push(extension("2.5.29.37", sequence(...usages.map(identifier))));
  }
  const names =
    alternativeNames ??
    (dnsNames === undefined ? null : sequence(...dnsNames.map((each) => dnsName(each))));
  if (names !== null) extensions.push(extension("2.5.29.17", names));
  return extensions.length === 0 ? [extension("1.2.3.4", sequence())] : extensions;
}

export function dnsName(text: string): Buffer {
  return der(0x82, Buffer.from(text, "latin1"));
}

export function extension(id: string, value: Buffer, isCritical = false): Buffer {
  return sequence(identifier(id), ...(isCritical ? [truth()] : []), octets(value));
}

export interface ListOptions {
  readonly revoked?: readonly (bigint | { readonly serial: bigint; readonly extensions: Buffer })[];
  /** Revocation entries that are already DER-encoded. They replace `revoked`. */
  readonly entries?: Buffer;
  readonly thisUpdateMs?: number;
  /** If null, the list has no nextUpdate field. */
  readonly nextUpdateMs?: number | null;
  readonly number?: number | bigint;
  readonly extensions?: readonly Buffer[];
  /** Overrides the issuer's name. */
  readonly issuerName?: Buffer;
  /** Overrides the signing keys. */
  readonly keys?: Keys;
  readonly algorithm?: Algorithm;
}

/** A CA's revocation list, as PEM. */
export function makeList(authority: Made, options: ListOptions = {}): string {
  return pem("X509 CRL", makeListDer(authority, options));
}

export function makeListDer(authority: Made, options: ListOptions = {}): Buffer {
  const { revoked = [], nextUpdateMs, number } = options;
  const signer = options.keys ?? authority.keys;
  const algorithm = options.algorithm ?? algorithmOf(signer);
  const nowMs = Date.now();
  const date = time(nowMs - DAY_MS);
  const named = revoked.map((each) =>
    typeof each === "bigint"
      ? sequence(integer(each), date)
      : sequence(integer(each.serial), date, sequence(each.extensions)),
  );
  const entries = options.entries ?? Buffer.concat(named);
  const extensions = [
    ...(options.extensions ?? []),
    ...(number === undefined ? [] : [extension("2.5.29.20", integer(number))]),
  ];
  const body = sequence(
    integer(1),
    algorithm.identifier,
    options.issuerName ?? authority.subject,
    // The date is in the past, because a test's manual clock stays at the time when the test started.
    time(options.thisUpdateMs ?? nowMs - DAY_MS / 24),
    ...(nextUpdateMs === null ? [] : [time(nextUpdateMs ?? nowMs + 7 * DAY_MS)]),
    ...(entries.length === 0 ? [] : [sequence(entries)]),
    ...(extensions.length === 0 ? [] : [der(0xa0, sequence(...extensions))]),
  );
  return sequence(body, algorithm.identifier, bits(signed(algorithm, body, signer)));
}

/** The first serial number of `manyEntries`. The rest are consecutive. */
export const FIRST_OF_MANY: bigint = 1n << 120n;

/** Builds many entries quickly, by copying one and patching its serial number. */
export function manyEntries(count: number, extensions: Buffer | null): Buffer {
  const parts = extensions === null ? [] : [sequence(extensions)];
  const entry = sequence(integer(FIRST_OF_MANY), time(Date.now() - DAY_MS), ...parts);
  const numberEnd = entry.indexOf(integer(FIRST_OF_MANY)) + integer(FIRST_OF_MANY).length;
  const entries = Buffer.alloc(count * entry.length, entry);
  for (let index = 0; index < count; index++) {
    entries.writeUInt32BE(index, index * entry.length + numberEnd - 4);
  }
  return entries;
}

/** Encodes the reason code extension of a revocation entry (RFC 5280, 5.3.1). */
export function reasonCode(code: number): Buffer {
  return extension("2.5.29.21", der(0x0a, Buffer.from([code])));
}

function algorithmOf(keys: Keys): Algorithm {
  switch (keys.publicKey.asymmetricKeyType) {
    case "rsa":
      return ALGORITHMS.rsaSha256;
    case "ed25519":
      return ALGORITHMS.ed25519;
    default:
      return ALGORITHMS.ecdsaSha256;
  }
}

function signed(algorithm: Algorithm, body: Buffer, keys: Keys): Buffer {
  return sign(algorithm.hash, body, keys.privateKey);
}

export function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
}
