import { expect, it } from "vitest";
import { oneMoreVoter } from "../../src/doctor/cluster-checks.ts";

it.each([
  [["node2", "node3"], "add node4   # then start node4"],
  [["ferrite-1", "ferrite-0"], "add ferrite-2   # then start ferrite-2"],
  [["oslo", "bergen"], "add node3   # then start node3"],
  [["node1", "node2", "learner"], "promote learner"],
  [["node1", "node2", "standby7"], "add node3   # then start node3"],
])(
  "to add a voting member to a cluster with the members %j, ferrite doctor suggests: ferrite member %s",
  (names, advice) => {
    const members = names.map((name) => {
      const isStandby = name.startsWith("standby");
      return { name, isLearner: isStandby || name === "learner", isStandby };
    });
    expect(oneMoreVoter(members)).toBe(`ferrite member ${advice}`);
  },
);
