import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { findText, keyOf, removeText, setText, textRange } from "./keyspace-model.ts";

const GROUPS = 3;
const groupOf = (buffer: Uint8Array, _start: number, end: number): number =>
  buffer[end - 1] % GROUPS;
/** With this hash function, many keys collide, both within a group and across groups. */
const COLLIDING = {
  hash: (buffer: Uint8Array, start: number, end: number): number =>
    buffer.subarray(start, end).reduce((sum, byte) => (sum * 31 + byte) % 701, 0) * 3_000_000,
};

it("the index of key groups (such as hash slots) finds exactly the live keys of each group, even if keys change while or after the index is built", async () => {
  const actions = fc.array(fc.noBias(fc.tuple(fc.nat(99), fc.nat(1500))), {
    maxLength: 300,
    size: "max",
  });
  await fc.assert(
    fc.property(actions, (all) => {
      const keyspace = new Keyspace({ hashSeed: 1 }, COLLIDING);
      for (let n = 0; n < 1000; n++) setText(keyspace, `k${n}`, "", { expireAtMs: n % 9 ? 0 : 1 });
      const groups = keyspace.groupKeys(groupOf);
      for (const [chance, n] of all) {
        const ref = findText(keyspace, `k${n}`, 0);
        if (chance < 30) setText(keyspace, `k${n}`, "x".repeat(n));
        else if (chance < 60) for (let at = n; at < n + 20; at++) removeText(keyspace, `k${at}`);
        else if (chance < 75 && ref !== 0) keyspace.moveTo(ref, textRange(`k${n + chance}`), 0);
        else if (chance < 85) keyspace.exchange(ref, textRange(`k${n}`), () => false);
        else if (chance === 99 && n < 300) keyspace.clearDatabaseLazily();
        else groups.build(50);
      }
      groups.build(Infinity);
      const expected: string[] = [];
      keyspace.forEach(2, (ref) => expected.push(keyOf(keyspace, ref)));
      for (let group = 0; group < GROUPS; group++) {
        const found: string[] = [];
        for (let cursor: number | null = 0; cursor !== null;) {
          cursor = groups.scan(group, { cursor, count: 7, nowMs: 2 }, (ref) =>
            found.push(keyOf(keyspace, ref)),
          );
        }
        const inGroup = expected.filter(
          (key) => groupOf(Buffer.from(key), 0, key.length) === group,
        );
        expect(found.toSorted()).toEqual(inGroup.toSorted());
      }
    }),
    { numRuns: scaled(50) },
  );
});

it("the index of key groups uses less than 10 bytes per key, and frees that memory when the keys are removed", () => {
  const count = 100_000;
  const keyspace = new Keyspace({ hashSeed: 1 });
  const groups = keyspace.groupKeys(groupOf);
  groups.build(1);
  for (let n = 0; n < count; n++) setText(keyspace, `k${n}`, "");
  expect(groups.dataBytes / count).toBeLessThan(10);
  for (let n = 0; n < count; n++) removeText(keyspace, `k${n}`);
  expect(groups.dataBytes / count).toBeLessThan(0.1);
});
