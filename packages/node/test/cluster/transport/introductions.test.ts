import { describe, expect, it } from "vitest";
import type {
  GossipIntroduction,
  IntroducedMember,
} from "../../../src/engine/membership/membership-ports.ts";
import { Introductions } from "../../../src/cluster/transport/bootstrap/introductions.ts";

const SELF = { id: "id-1", name: "node-1" };
const SECOND = { id: "id-2", name: "node-2" };
const THIRD = { id: "id-3", name: "node-3" };

function introductionOf(digit: string): GossipIntroduction {
  return { key: digit.repeat(64), proof: digit.repeat(128), address: `127.0.0.1:${digit}` };
}

function listened(introductions: Introductions): (readonly IntroducedMember[])[] {
  const reported: (readonly IntroducedMember[])[] = [];
  introductions.listen((members) => reported.push(members));
  return reported;
}

describe("gossip introductions (a member's gossip key and address)", () => {
  it("are reported to the listener for all other members, and an unchanged introduction causes no second report", () => {
    const introductions = new Introductions(SELF.id);
    introductions.follow([SELF, SECOND, THIRD]);
    const reported = listened(introductions);
    introductions.observe(SECOND, introductionOf("2"));
    introductions.observe(SECOND, introductionOf("2"));
    expect(reported).toEqual([
      [
        { ...SECOND, introduction: null },
        { ...THIRD, introduction: null },
      ],
      [
        { ...SECOND, introduction: introductionOf("2") },
        { ...THIRD, introduction: null },
      ],
    ]);
  });

  it("belong to the sender's node ID, not to another node of the same name", () => {
    const introductions = new Introductions(SELF.id);
    introductions.observe({ id: "id-of-before", name: SECOND.name }, introductionOf("2"));
    introductions.follow([SELF, SECOND]);
    expect(listened(introductions)).toEqual([[{ ...SECOND, introduction: null }]]);
  });

  it("are dropped when their member is removed", () => {
    const introductions = new Introductions(SELF.id);
    introductions.follow([SELF, SECOND, THIRD]);
    introductions.observe(SECOND, introductionOf("2"));
    const reported = listened(introductions);
    introductions.follow([SELF, THIRD]);
    expect(reported.at(-1)).toEqual([{ ...THIRD, introduction: null }]);
  });

  it("are kept for a limited number of nodes, and the oldest are dropped first", () => {
    const introductions = new Introductions(SELF.id);
    for (let at = 0; at < 300; at++)
      introductions.observe({ id: `id-${at}`, name: `${at}` }, introductionOf("1"));
    introductions.follow([
      { id: "id-0", name: "0" },
      { id: "id-299", name: "299" },
    ]);
    const [members] = listened(introductions);
    expect(members?.map(({ introduction }) => introduction !== null)).toEqual([false, true]);
  });
});
