/** Tests vector set behaviour that the recorded Redis transcripts cannot cover, such as Ferrite's own limits and DUMP payloads. */
import { describe, expect, it } from "vitest";
import { valueDigest } from "../../../../src/server/commands/debug/content-digest.ts";
import { footerOf, REDIS_7_0 } from "../../../../src/engine/rdb/payload.ts";
import { KeyspaceClient } from "../keyspace-client.ts";
import { sha1 } from "../../../../src/platform/os/sha1.ts";

const NO_VECTOR = "-ERR invalid vector specification";
const BAD_FORMAT = "-ERR Bad data format";

function floats(...numbers: readonly number[]): Buffer {
  return Buffer.from(Float32Array.from(numbers).buffer);
}

/** The reply of DUMP, as bytes. */
function dumped(client: KeyspaceClient, key: string): Buffer {
  return Buffer.from(client.ask(`DUMP ${key}`) as string, "latin1");
}

/** The digest that DEBUG DIGEST-VALUE returns. */
function digestOf({ evaluator: { keyspace } }: KeyspaceClient, key: string): string {
  return valueDigest(keyspace, keyspace.find(Buffer.from(key), 0, key.length, 0), 0, sha1);
}

/** Turns a serialised type and value into a RESTORE payload by appending the RDB version and a valid checksum. */
function withFooter(content: Buffer, version = REDIS_7_0): Buffer {
  return Buffer.concat([content, footerOf(content, version)]);
}

describe("VADD leaves the vector set unchanged and refuses", () => {
  it("vectors with non-finite components, or whose norm overflows", () => {
    const client = new KeyspaceClient();
    client.ask("VADD v VALUES 2 1 2 a");
    for (const numbers of [
      [NaN, 1],
      [Infinity, 1],
      [1, -Infinity],
      [1e20, 1e20],
    ]) {
      expect(client.send(["VADD", "v", "FP32", floats(...numbers), "a"])).toBe(NO_VECTOR);
      expect(client.send(["VADD", "new", "FP32", floats(...numbers), "a"])).toBe(NO_VECTOR);
    }
    expect(client.ask("VADD v VALUES 2 inf 1 a")).toBe(NO_VECTOR);
    expect(client.ask("VADD v VALUES 2 1e300 1 a")).toBe(NO_VECTOR);
    expect(client.ask("VEMB v a")).toEqual(["0.992125928401947", "2"]);
    expect(client.ask("EXISTS new")).toBe(0);
  });

  it("more than 65,536 dimensions, names of more than 64 KiB, or attributes of more than 1 MiB", () => {
    const client = new KeyspaceClient();
    const most = Array.from({ length: 65_536 }, () => 1);
    expect(client.send(["VADD", "most", "FP32", floats(...most), "a"])).toBe(1);
    expect(client.ask("VDIM most")).toBe(65_536);
    expect(client.send(["VADD", "more", "FP32", floats(...most, 1), "a"])).toBe(NO_VECTOR);
    expect(client.ask("VADD more REDUCE 65537 VALUES 1 1 a")).toBe(NO_VECTOR);
    const add = (name: string, attribute: string): unknown =>
      client.send(["VADD", "v", "VALUES", "1", "1", name, "SETATTR", attribute]);
    expect(add("n".repeat(65_536), "x".repeat(1_048_576))).toBe(1);
    expect(add("n".repeat(65_537), "x")).toBe(
      "-ERR the name of an element is longer than 65536 bytes",
    );
    const tooLong = "-ERR an attribute is longer than 1048576 bytes";
    expect(add("a", "x".repeat(1_048_577))).toBe(tooLong);
    expect(client.send(["VSETATTR", "v", "a", "x".repeat(1_048_577)])).toBe(tooLong);
    expect(client.ask("VCARD v")).toBe(1);
  });
});

describe("A vector set", () => {
  function filled(): KeyspaceClient {
    const client = new KeyspaceClient();
    for (let number = 0; number < 40; number++) {
      const vector = ["VALUES", "3", String(number), "1", String(40 - number)];
      const attribute = number % 2 === 0 ? ["SETATTR", `{"n":${number}}`] : [];
      client.send(["VADD", "v", ...vector, `element ${number}`, ...attribute]);
      client.send([
        "VADD",
        "r",
        "REDUCE",
        "2",
        ...vector,
        `element ${number}`,
        "NOQUANT",
        "M",
        "5",
      ]);
      client.send(["VADD", "b", ...vector, `element ${number}`, "BIN"]);
    }
    return client;
  }

  it("is fully preserved by COPY, and by DUMP and RESTORE", () => {
    const client = filled();
    const search = ["VALUES", "3", "1", "2", "3", "WITHSCORES", "WITHATTRIBS", "COUNT", "100"];
    const factsOf = (key: string): readonly unknown[] => {
      const info = client.ask(`VINFO ${key}`) as readonly unknown[];
      return info.filter((_, at) => ![14, 15].includes(at));
    };
    for (const key of ["v", "r", "b"]) {
      const found = client.send(["VSIM", key, ...search]);
      expect(found).toHaveLength(120);
      expect(client.ask(`COPY ${key} copy`)).toBe(1);
      expect(client.send(["RESTORE", "restored", "0", dumped(client, key)])).toBe("OK");
      for (const other of ["copy", "restored"]) {
        expect(client.send(["VSIM", other, ...search])).toEqual(found);
        expect(factsOf(other)).toEqual(factsOf(key));
        expect(digestOf(client, other)).toBe(digestOf(client, key));
        expect(client.ask(`DEL ${other}`)).toBe(1);
      }
    }
    client.evaluator.keyspace.checkInvariants();
  });

  it("has the same digest as in redis-server 8.6.2", () => {
    const client = new KeyspaceClient();
    client.send(["VADD", "v", "VALUES", "3", "1", "2", "3", "a", "SETATTR", '{"n":1}']);
    client.ask("VADD v VALUES 3 3 2 -1 b");
    client.ask("VADD v VALUES 3 0 0 0 12");
    client.ask("VADD b VALUES 3 1 -2 3 a BIN");
    expect(digestOf(client, "v")).toBe("424e50f691434e44fa64a622e541f572733e0196");
    expect(digestOf(client, "b")).toBe("26d748a6397982f6c7a2cd1a4d3791308a41a3a2");
  });

  it("is restored correctly even if the payload has garbage in the field that only 8-bit quantised vectors use", () => {
    const client = new KeyspaceClient();
    const noNumber = Buffer.from("7fc00000", "hex");
    for (const form of ["NOQUANT", "BIN"]) {
      client.ask(`VADD v VALUES 2 1 2 a ${form}`);
      // The payload ends with the marker of a 32-bit number (0x80), the four bytes of that number and an end byte. The number is
      // widened to 64 bits below, with garbage in the added half.
      const content = dumped(client, "v").subarray(0, -10);
      expect(content.at(-6)).toBe(0x80);
      const wide = [content.subarray(0, -6), Buffer.of(0x81), noNumber, content.subarray(-5)];
      expect(client.send(["RESTORE", "w", "0", withFooter(Buffer.concat(wide))])).toBe("OK");
      expect(digestOf(client, "w")).toBe(digestOf(client, "v"));
      expect(dumped(client, "w")).toEqual(dumped(client, "v"));
      client.ask("DEL v w");
    }
  });

  it("whose payload has a corrupt byte is either restored or refused, and the keyspace stays intact", () => {
    const client = filled();
    const payload = dumped(client, "r");
    for (let at = 0; at < payload.length - 10; at += 7) {
      const bytes = Buffer.from(payload.subarray(0, -10));
      bytes[at] ^= 0x55;
      const reply = client.send(["RESTORE", "v", "0", withFooter(bytes), "REPLACE"]);
      if (reply !== "OK") expect(reply).toBe(BAD_FORMAT);
      client.evaluator.keyspace.checkInvariants();
    }
    expect(client.ask("VCARD b")).toBe(40);
  });

  it("replies to VLINKS with an element's neighbours, not including the element itself", () => {
    const client = filled();
    const [neighbours] = client.send([
      "VLINKS",
      "v",
      "element 20",
    ]) as readonly (readonly string[])[];
    expect(neighbours).toHaveLength(32);
    expect(neighbours).not.toContain("element 20");
    expect(neighbours.slice(0, 2).toSorted()).toEqual(["element 19", "element 21"]);
    const scored = client.send(["VLINKS", "v", "element 20", "WITHSCORES"]) as readonly string[][];
    expect(scored[0]).toHaveLength(64);
    expect(Number(scored[0]?.[1])).toBeGreaterThan(0.99);
  });

  it("returns distinct random elements for a positive count", () => {
    const client = filled();
    for (const count of [5, 30, 40, 100]) {
      const picked = client.ask(`VRANDMEMBER v ${count}`) as readonly string[];
      expect(new Set(picked).size).toBe(Math.min(count, 40));
    }
    expect(client.ask("VRANDMEMBER v -50")).toHaveLength(50);
    expect(client.ask("VRANDMEMBER v -1048577")).toBe("-ERR value is out of range");
  });
});

describe("RESTORE", () => {
  it("accepts vector sets and the payload version of Redis 8.6", () => {
    const client = new KeyspaceClient();
    client.ask("VADD v VALUES 2 1 2 a");
    const payload = dumped(client, "v");
    const newer = withFooter(Buffer.from("\0\x01x", "latin1"), 13);
    expect(client.send(["RESTORE", "w", "0", newer])).toBe("OK");
    expect(client.send(["RESTORE", "w", "0", payload, "REPLACE"])).toBe("OK");
    expect(client.ask("VEMB w a")).toEqual(["0.992125928401947", "2"]);
  });
});
