/**
 * Members take a snapshot after an upgrade, so that a later restart does not have to replay log entries that an earlier release
 * wrote.
 */
import { expect, it } from "vitest";
import { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "../../../src/engine/feature-level.ts";
import { TestCluster } from "./cluster.ts";

it("every member takes one snapshot when an upgrade raises the feature level", () => {
  const cluster = new TestCluster(3);
  const restart = (index: number, supportedLevel: number): void => {
    const node = cluster.nodes[index];
    node.kill();
    node.supportedLevel = supportedLevel;
    node.start();
  };
  const taken = (): number[] => cluster.nodes.map(({ replica }) => replica.snapshots.takenCount);
  restart(2, RELEASED_LEVEL);
  cluster.settleAtLevel(RELEASED_LEVEL);
  cluster.run(2000);
  expect(taken()).toEqual([0, 0, 0]);

  restart(2, FEATURE_LEVEL_MAX);
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  cluster.run(2000);
  expect(taken()).toEqual([1, 1, 1]);

  restart(0, FEATURE_LEVEL_MAX);
  expect(cluster.nodes[0].replica.machine.members.level).toBe(FEATURE_LEVEL_MAX);
  cluster.run(2000);
  expect(taken()).toEqual([0, 1, 1]);
});

it("the members of a newly formed cluster take no snapshot when it reaches its first feature level", () => {
  const cluster = new TestCluster(3);
  cluster.settleAtLevel(FEATURE_LEVEL_MAX);
  cluster.run(2000);
  expect(cluster.nodes.map(({ replica }) => replica.snapshots.takenCount)).toEqual([0, 0, 0]);
});
