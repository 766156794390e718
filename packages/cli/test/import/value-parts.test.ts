import { payloadContent } from "@ferrite/node/rdb";
import { expect, it } from "vitest";
import { KeyspaceClient } from "../../../node/test/engine/commands/keyspace-client.ts";
import { isWrittenWhole, valueParts } from "../../src/import/key-request.ts";

const DIMENSIONS = 300;

function vectorOf(number: number): Buffer {
  const numbers = Float32Array.from({ length: DIMENSIONS }, (_, at) => Math.sin(at * number + 1));
  return Buffer.from(numbers.buffer);
}

it.each(["Q8", "NOQUANT", "BIN"])(
  "A vector set can be imported with one command per element (quantization %s)",
  (form) => {
    const [source, target] = [new KeyspaceClient(), new KeyspaceClient()];
    for (let number = 0; number < 50; number++) {
      const attribute = number % 2 === 0 ? ["SETATTR", `{"n":${number}}`] : [];
      const element = [`element ${number}`, form, "M", "7", ...attribute];
      source.send(["VADD", "v", "FP32", vectorOf(number), ...element]);
    }
    const dumped = Buffer.from(source.ask("DUMP v") as string, "latin1");
    const parts = valueParts(Buffer.from("v"), payloadContent(dumped)!);
    expect(parts).toHaveLength(50);
    for (const words of parts) {
      const bytes = words.map((word) => (typeof word === "string" ? word : Buffer.from(word)));
      expect(target.send(bytes)).toBe(1);
    }
    for (const key of ["element 3", "element 48"]) {
      const [left, right] = [source, target].map(
        (asked) => asked.send(["VEMB", "v", key, "RAW"]) as readonly string[],
      );
      // Compare only the quantized components, because the target recomputes the vector's norm from them and the norm may differ.
      if (form !== "NOQUANT") expect(right[1]).toBe(left[1]);
      expect(target.send(["VGETATTR", "v", key])).toBe(source.send(["VGETATTR", "v", key]));
    }
    const search = ["VSIM", "v", "ELE", "element 7", "COUNT", "5"];
    expect(target.send(search)).toEqual(source.send(search));
  },
);

it("A large JSON document is written with one command", () => {
  const source = new KeyspaceClient();
  const text = JSON.stringify({ text: "x".repeat(600_000) });
  source.send(["JSON.SET", "j", "$", text]);
  const encoded = payloadContent(Buffer.from(source.ask("DUMP j") as string, "latin1"))!;
  const parts = valueParts(Buffer.from("j"), encoded);
  expect(parts.map((words) => words.map(String))).toEqual([["JSON.SET", "j", "$", text]]);
});

it("A large vector set that was created with REDUCE is imported with one command, because its unreduced vectors are not stored", () => {
  const asked = new KeyspaceClient();
  const long = "x".repeat(300_000);
  for (const [key, reduction] of [["whole", ["REDUCE", "20"]] as const, ["parts", []] as const]) {
    for (const name of ["a", "b"]) {
      const words = ["VADD", key, ...reduction, "FP32", vectorOf(3), name, "SETATTR", long];
      expect(asked.send(words)).toBe(1);
    }
    const encoded = payloadContent(Buffer.from(asked.ask(`DUMP ${key}`) as string, "latin1"))!;
    const writable = {
      database: 0,
      name: Buffer.from(key),
      value: null,
      encoded,
      expireAtMs: null,
    } as const;
    expect(isWrittenWhole({ ...writable, kind: "module" })).toBe(key === "whole");
  }
});
