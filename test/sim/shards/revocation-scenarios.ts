/** The scenarios of revocation-run.ts. The catalogue of planted defects imports this file, so it must not load the server's sources. */
export const SCENARIOS = [
  "all shards are connected",
  "a shard is isolated and restarts",
  "a shard reaches only a shard other than the first",
  "the first shard is isolated",
  "the change reaches a majority late",
  "an isolated shard follows serve",
  "an isolated shard misses the switch from serve",
  "the first shard is restored from before the switch to serve",
  "a shard is replaced while it is isolated",
  "two of five shards are isolated together",
  "the first of five shards reaches only one other",
  "two of five shards miss that they are no longer a majority",
  "links between five shards fail at random",
] as const;
export type Scenario = (typeof SCENARIOS)[number];

export function seedOfScenario(scenario: Scenario): number {
  return SCENARIOS.indexOf(scenario) + 1;
}
