import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { serialText } from "../../../src/platform/tls/certificate-contents.ts";
import { DerError } from "../../../src/platform/tls/der.ts";
import { isRevoked, readRevokedSerials } from "../../../src/platform/tls/revoked-serials.ts";
import { reasonCode } from "./certificate-maker.ts";
import { der, sequence, time } from "./der-maker.ts";

const DATE = time(0);
const entry = (serial: Buffer, ...others: readonly Buffer[]): Buffer =>
  sequence(der(0x02, serial), DATE, ...others);

/** Deterministic serial numbers of 1 to 20 bytes. Some have leading zeros, and short ones repeat. */
function numbers(name: string): readonly Buffer[] {
  return Array.from({ length: 2000 }, (_, index) => {
    const bytes = createHash("sha256").update(`${name} ${index}`).digest();
    if (index % 7 === 0) bytes[0] = 0;
    return bytes.subarray(0, 1 + (index % 20));
  });
}

describe("The revoked serial numbers that are parsed from a revocation list", () => {
  it("are exactly the serial numbers in the list's entries", () => {
    const revoked = numbers("revoked");
    const known = new Set(revoked.map(serialText));
    const serials = readRevokedSerials(Buffer.concat(revoked.map((each) => entry(each))));
    expect(serials.count).toBe(known.size);
    for (const serial of [...revoked, ...numbers("others")].map(serialText)) {
      expect([serial, isRevoked(serials, serial)]).toEqual([serial, known.has(serial)]);
    }
  });

  it("are an empty set if the list has no entries", () => {
    const serials = readRevokedSerials(Buffer.alloc(0));
    expect([serials.count, isRevoked(serials, "\x01"), isRevoked(serials, "")]).toEqual([
      0,
      false,
      false,
    ]);
  });

  it("cannot be parsed at all if one entry is malformed or has an overlong serial number", () => {
    const good = entry(Buffer.from([1]), sequence(reasonCode(1)));
    for (const bad of [
      good.subarray(0, -1),
      sequence(der(0x02, Buffer.from([1]))),
      sequence(der(0x02, Buffer.from([1])), sequence()),
      entry(Buffer.from([1]), sequence(), sequence()),
      entry(Buffer.alloc(128, 1)),
      entry(Buffer.from([1]), sequence(reasonCode(1).subarray(0, -1))),
    ]) {
      expect(() => readRevokedSerials(Buffer.concat([good, bad]))).toThrow(DerError);
    }
    expect(isRevoked(readRevokedSerials(entry(Buffer.alloc(127, 1))), "\x01".repeat(127))).toBe(
      true,
    );
  });
});
