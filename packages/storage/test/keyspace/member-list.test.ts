import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MemberList } from "../../src/keyspace/values/member-list.ts";
import { textRange } from "./keyspace-model.ts";

/** A deliberately poor hash function with only three values, so that most members collide. */
const poorHasher = {
  hash: (_: Uint8Array, start: number, end: number) => ((end - start) % 3) << 29,
};
const added = fc.array(
  fc.tuple(
    fc.string({ unit: fc.constantFrom("a", "b", "\0", "\xff"), maxLength: 6 }),
    fc.constantFrom(-Infinity, -1, -0, 0, 0.5, Infinity),
  ),
  { maxLength: 300, size: "max" },
);

function contentsOf(list: MemberList): [member: string, score: number, value: string][] {
  return Array.from({ length: list.count }, (_, position) => {
    const { buffer, start, end, score, value } = list.seek(position);
    const text = value.buffer.toString("latin1", value.start, value.end);
    return [buffer.toString("latin1", start, end), score, text];
  });
}

function compare<T>(left: T, right: T): number {
  return Number(left > right) - Number(left < right);
}

it("A member list holds each member once, keeps the insertion order, and can be sorted by score or by hash", async () => {
  await fc.assert(
    fc.property(added, (members) => {
      const list = new MemberList(poorHasher);
      const scores = new Map<string, number>();
      for (const [member, score] of members) {
        const isNew = list.add(textRange(member), score, Math.max);
        expect(isNew).toBe(!scores.has(member));
        if (isNew) list.addValue(textRange(`of ${member}`));
        scores.set(member, Math.max(scores.get(member) ?? -Infinity, score));
      }
      const all = [...scores].map(([member, score]) => [member, score, `of ${member}`] as const);
      expect(contentsOf(list)).toEqual(all);
      const byScore = all.toSorted((a, b) => compare(a[1], b[1]) || compare(a[0], b[0]));
      list.sortByScore();
      expect(contentsOf(list)).toEqual(byScore);
      list.sortByHash();
      expect(contentsOf(list)).toEqual(
        all.toSorted(([a], [b]) => compare(a.length % 3, b.length % 3) || compare(a, b)),
      );
      list.sortByScore();
      expect(contentsOf(list)).toEqual(byScore);
    }),
  );
});
