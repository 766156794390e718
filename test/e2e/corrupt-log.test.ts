/** The most common corruption, a flipped bit in one node's log. `disk-corruption.test.ts` has the other cases. */
import { expect, it, onTestFinished } from "vitest";
import { corruptLog, filesOf, missing, repaired, settled, write } from "./corrupt-disks.ts";
import { TestCluster, until } from "./harness/cluster.ts";

const WRITES = 300;

it.each(["a follower", "the old leader"])(
  "%s restarts with a flipped bit in its log, and recovers all acknowledged writes (R42, R58)",
  async (who) => {
    const target = await TestCluster.start({ settings: { "log-segment-bytes": "1mb" } });
    onTestFinished(() => target.close());
    const leader = await target.leader();
    const node = who === "a follower" ? (leader + 1) % 3 : leader;
    const other = (node + 1) % 3;
    await write(target, other, 1, WRITES);
    await settled(target);
    await target.end(node, "SIGKILL");
    await write(target, other, WRITES + 1, 20);
    corruptLog(target, node, 150);
    target.spawn(node);
    await target.ready(node);
    await target.says(node, "data on disk is corrupt");
    const location = /"file":"[^"]+\.log","offsetBytes":\d+/;
    await until("the file and offset are logged", () => location.test(target.log(node)));
    await repaired(target, node);
    await until("the end of the repair is logged", () =>
      target.log(node).includes("the repair of the corrupt log is complete"),
    );
    expect(await missing(target, node, WRITES + 20)).toEqual([]);
    expect(filesOf(target, node).some((name) => name.endsWith(".log.damaged-1"))).toBe(true);
    expect(filesOf(target, node)).not.toContain("repair");
    const facts = await target.status(node);
    expect(Number(facts.get("disk_damages"))).toBeGreaterThan(0);
    const audit = await target.call(node, "FERRITE.AUDIT", "RECENT", "200");
    expect(JSON.stringify(audit)).toContain("disk.repaired");
    // The node counts towards the quorum again: with another node down, every write needs it.
    await target.end(other, "SIGKILL");
    await write(target, node, WRITES + 21, 5);
    expect(await missing(target, node, WRITES + 25)).toEqual([]);
  },
);
