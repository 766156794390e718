/** Scenarios in which individual cold values (values that tiering has moved to disk) are corrupt on several members at once. */
import type { ColdPlace } from "@ferrite/storage";
import { forgetLog } from "../../tiering/step-crashes.ts";
import { keyRange, TIERED, TieredData } from "../../tiering/tiered-data.ts";
import type { SimNode } from "../../world/sim-node.ts";
import { corruptValue } from "../../world/tiering/segment-faults.ts";
import type { Scenario } from "./scenario.ts";
import type { Stage } from "./stage.ts";

const KEYS = keyRange(0, 80);

/** The disk locations of the keys whose values are in a sealed segment. */
function placesOf(node: SimNode, keys: readonly string[]): Map<string, ColdPlace> {
  const { keyspace } = node.replica!;
  return new Map(
    keys.flatMap((key) => {
      const ref = keyspace.find(Buffer.from(key), 0, key.length, 0);
      const place = ref === 0 ? null : keyspace.cold.placeOf(ref);
      return place === null ? [] : [[key, place] as const];
    }),
  );
}

function hasValue(stage: Stage, node: SimNode, place: ColdPlace): boolean {
  return stage.tiering!.watch.holds(node.cold.fileOf(place.segment), place);
}

/** Corrupts most copies of most values. Each value stays intact on one of the `keepers`. */
function scatter(stage: Stage, keepers: readonly SimNode[], places: Iterable<ColdPlace>): void {
  for (const place of places) {
    const intact = stage.nodes.filter((node) => hasValue(stage, node, place));
    const candidates = intact.filter((node) => keepers.includes(node));
    if (candidates.length === 0) continue;
    const keeper = stage.prng.pick(candidates);
    for (const node of intact) {
      if (node !== keeper && stage.prng.chance(0.7)) corruptValue(node, place, stage);
    }
  }
}

function loseEverywhere(stage: Stage, place: ColdPlace): void {
  for (const node of stage.nodes)
    if (hasValue(stage, node, place)) corruptValue(node, place, stage);
}

/** Restarts the nodes from new snapshots, because a cache would supply the values that a file has lost. */
function emptyCaches(stage: Stage, data: TieredData, nodes: readonly SimNode[]): void {
  for (const node of nodes) {
    data.snapshot(node);
    stage.killProcess(node);
    node.start();
    stage.until("the start", () => node.isUp);
  }
}

/** Starts a backup. The returned function waits for its end, and checks that it holds these values. */
function backUp(stage: Stage, node: SimNode, places: ReadonlyMap<string, ColdPlace>): () => void {
  const { backups } = node.replica!.snapshots;
  const copies = new Map<number, Buffer>();
  let outcome: string | null = null;
  const request = { reader: { hasGone: () => false }, isFresh: false, withSegments: true };
  backups.begin("sim", request, (meta) => {
    if (typeof meta === "string") return void (outcome = meta);
    const segments = node.cold.tier.files.ofSnapshot;
    const readFrom = (at: number, offsetBytes: number): void => {
      if (at === segments.length) return void (outcome = "OK");
      const { id, sizeBytes } = segments[at];
      return backups.read("sim", { offsetBytes, lengthBytes: sizeBytes }, (bytes) => {
        if (typeof bytes === "string") return void (outcome = bytes);
        copies.set(id, Buffer.from(bytes));
        return readFrom(at + 1, offsetBytes + sizeBytes);
      });
    };
    return readFrom(0, meta.sizeBytes);
  });
  return () => {
    stage.until("the backup", () => outcome !== null, 30_000);
    backups.end("sim");
    if (outcome !== "OK") stage.violated("backups are served", `${outcome}`);
    for (const [key, place] of places) {
      if (!stage.tiering!.watch.holds(copies.get(place.segmentId) ?? null, place))
        stage.violated("backups hold every surviving value", key);
    }
  };
}

const valuesCorruptEverywhere: Scenario = {
  ...TIERED,
  name: "values-corrupt-everywhere",
  about:
    "every copy of every segment has corrupt values during a backup, a transfer, writes and the preparation of a recovery",
  play(stage) {
    const data = new TieredData(stage);
    const leader = stage.servingLeader();
    const [late, third] = stage.others(leader);
    data.set(leader, KEYS.slice(0, 30));
    data.rest();
    stage.killProcess(late);
    data.set(leader, KEYS.slice(30));
    data.rest();
    forgetLog(data, [leader, third]);
    const places = placesOf(leader, KEYS);
    const lost = stage.prng.pick([...places.keys()]);
    const deleted = stage.prng.pick([...places.keys()].filter((key) => key !== lost));
    for (const key of [lost, deleted]) {
      loseEverywhere(stage, places.get(key)!);
      places.delete(key);
    }
    data.delete(leader, [deleted]);
    scatter(stage, [leader, third], places.values());

    const written = [...places.keys()].filter(() => stage.prng.chance(0.15));
    const unchanged = new Map([...places].filter(([key]) => !written.includes(key)));
    const awaitBackup = backUp(stage, stage.prng.pick([leader, third]), unchanged);
    late.start();
    const errors = written.flatMap((key) => data.append(stage.prng.pick([leader, third]), key));
    if (errors.length > 0) stage.violated("surviving values can be modified", errors[0]);
    awaitBackup();
    stage.until("the start", () => late.isUp);
    data.rest();
    const surviving = KEYS.filter((key) => key !== lost);
    for (const node of stage.nodes) {
      data.read(node, surviving);
      const [reply] = data.ask(node, ["MGET", lost]);
      if (reply.kind !== "error" || !reply.text.startsWith("IOERR"))
        stage.violated("a lost value gives IOERR", JSON.stringify(reply).slice(0, 100));
      const named = (): string =>
        node
          .replica!.tiering!.facts()
          .lostKeys.map(({ key }) => String(key))
          .join();
      stage.until("the report of the lost key", () => named() === lost);
    }

    // Restart with empty caches, as a standby does when it prepares its promotion after the leader is gone.
    data.rest();
    emptyCaches(stage, data, [late, third]);
    stage.write(stage.servingLeader());
    data.rest();
    const current = placesOf(late, surviving);
    scatter(stage, [late, third], current.values());
    stage.killProcess(leader);
    let isVerified = false;
    late.cold.tier.verifyAll((error) => (isVerified = error === null));
    stage.until("the verification", () => isVerified, 30_000);
    for (const [key, place] of placesOf(late, surviving)) {
      if (!hasValue(stage, late, place))
        stage.violated("a survivor has every surviving value", key);
    }
    leader.start();
    stage.until("the start", () => leader.isUp);
    data.set(stage.servingLeader(), [lost]);
    data.rest();
    for (const node of stage.nodes) data.read(node);
    stage.until("the end of the repairs", () =>
      stage.nodes.every(({ cold }) => cold.tier.missingSegments === 0),
    );
  },
};

/** Gives every node a snapshot with cold values, and returns one cold key with its location. */
function fill(stage: Stage): { data: TieredData; leader: SimNode; key: string; place: ColdPlace } {
  const data = new TieredData(stage);
  const leader = stage.servingLeader();
  data.set(leader, KEYS);
  data.rest();
  for (const node of stage.nodes) data.snapshot(node);
  const [key, place] = stage.prng.pick([...placesOf(leader, KEYS)]);
  return { data, leader, key, place };
}

const lostValueInLog: Scenario = {
  ...TIERED,
  name: "lost-value-in-log",
  about:
    "a value is lost everywhere after a write to it has entered the log, so all nodes skip the write",
  play(stage) {
    const { data, leader, key, place } = fill(stage);
    const followers = stage.others(leader);
    const index = leader.facts()!.lastIndex + 1;
    stage.network.rule((_from, to) => (to === leader.member.id ? "drop" : "pass"));
    stage.client.connect(leader, stage.prng.fork()).send(["APPEND", key, "+"]);
    stage.until("the entry", () => followers.every((node) => node.facts()!.lastIndex >= index));
    stage.killProcess(leader);
    loseEverywhere(stage, place);
    stage.network.passAll();
    // The missing member may have applied the entry, so the others must wait for it.
    stage.run(5000);
    if (followers.some((node) => node.facts()!.appliedIndex >= index))
      stage.violated("a skip needs every member", "the entry was applied");
    leader.start();
    stage.until("the skip", () =>
      stage.nodes.every((node) => (node.facts()?.appliedIndex ?? 0) >= index),
    );
    data.set(stage.servingLeader(), [key]);
    data.rest();
    for (const node of stage.nodes) data.read(node);
  },
};

const lostValueApplied: Scenario = {
  ...TIERED,
  name: "lost-value-applied",
  about:
    "a value is lost everywhere after only the leader has applied a write to it, so the others fetch its state",
  expectsDiskFaults: true,
  play(stage) {
    const { data, leader, key, place } = fill(stage);
    const followers = stage.others(leader);
    for (const node of followers) corruptValue(node, place, stage);
    stage.network.rule((_from, _to, { kind }) => (kind === "segmentRead" ? "hold" : "pass"));
    const errors = data.append(leader, key);
    if (errors.length > 0) stage.violated("the leader applies the write", errors[0]);
    const index = leader.facts()!.appliedIndex;
    corruptValue(leader, place, stage);
    emptyCaches(stage, data, [leader]);
    stage.network.passAll();
    stage.network.release();
    const hasApplied = (node: SimNode): boolean => (node.facts()?.appliedIndex ?? 0) >= index;
    for (let left = 300; left > 0 && !followers.every(hasApplied); left--) {
      stage.run(100);
      for (const node of followers) {
        if (node.isUp && node.cold.hasStopped) stage.killProcess(node);
        if (!node.isUp) node.start();
      }
    }
    if (!stage.situations.has("node stops with STATE_INCOMPLETE"))
      stage.violated("liveness", "no follower has given up its state");
    data.rest();
    for (const node of stage.nodes) data.read(node);
  },
};

export const corruptValueScenarios: readonly Scenario[] = [
  valuesCorruptEverywhere,
  lostValueInLog,
  lostValueApplied,
];
