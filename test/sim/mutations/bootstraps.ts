/** Random cluster bootstraps with link failures, process crashes and replaced disks. */
import { BootstrapWorld } from "../../../packages/node/test/cluster/transport/bootstrap-world.ts";

const STEPS = 1500;

/** Runs one bootstrap in which a majority of disks survives and one in which any disk may be lost. */
export function bootstrapProblems(seed: number): readonly string[] {
  return [false, true].flatMap((wild) => {
    const world = new BootstrapWorld(seed, { wild });
    try {
      for (let step = 0; step < STEPS; step++) {
        world.disturb();
        world.expectAtMostOneCluster();
      }
      world.heal();
      world.expectAtMostOneCluster();
      world.expectConverged();
      return [];
    } catch (error) {
      return [`one cluster: ${(error as Error).stack ?? String(error)}`];
    }
  });
}
