/** Scenarios in which a node starts from an older copy of its disk, beside a node that lacks an acknowledged write. */
import { HISTORY_REPORT_MS } from "@ferrite/node/simulation";
import type { SimNode } from "../../world/sim-node.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

/** `afterCopy` does what the third node remembers of the copied one. */
function olderCopy(
  facts: Pick<Scenario, "name" | "about">,
  afterCopy: (stage: Stage, leader: SimNode, copied: SimNode) => void,
): Scenario {
  return {
    ...facts,
    members: 3,
    play(stage) {
      const leader = stage.servingLeader();
      const [copied, third] = stage.others(leader);
      stage.write(leader);
      stage.run(50);
      const copy = copied.copyDisk();
      afterCopy(stage, leader, copied);
      stage.kill(third);
      stage.write(leader);
      stage.kill(leader, copied);
      const newest = copied.copyDisk();
      copy.restore();
      copied.start();
      third.start();
      // These two have a quorum, and neither has the last write.
      stage.wait(
        () => third.replica?.role() === "leader" || copied.replica?.role() === "leader",
        3000,
      );
      if (copied.isUp) stage.write(stage.leader());
      // A scenario cannot replace a member, so the operator finds the newest disk.
      else newest.restore(false);
    },
  };
}

/** Followers exchange no payload, and the simulator sends hellos only with payload. */
function exchangeHellos(stage: Stage, leader: SimNode, copied: SimNode): void {
  for (const peer of stage.others(copied, leader))
    stage.network.greet(copied.member.id, peer.member.id);
}

export const olderCopyScenarios: readonly Scenario[] = [
  olderCopy(
    {
      name: "copy-before-a-start",
      about: "a disk is reverted to a copy from before the node's last start",
    },
    (stage, leader, copied) => {
      stage.killProcess(copied);
      copied.start();
      stage.until("the start", () => copied.isUp);
      exchangeHellos(stage, leader, copied);
    },
  ),
  olderCopy(
    {
      name: "copy-of-a-running-node",
      about: "a disk is reverted to a copy that was taken while the node ran",
    },
    (stage, leader, copied) => {
      stage.write(leader);
      stage.run(HISTORY_REPORT_MS);
      exchangeHellos(stage, leader, copied);
    },
  ),
];
