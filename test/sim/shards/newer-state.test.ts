/** Tests that a restored first shard takes the newest shared state of the other shards, and keeps its own later changes. */
import type { ShardService } from "@ferrite/node/simulation";
import { expect, it } from "vitest";
import { isolate, replyOf } from "./revocation-run.ts";
import { saveState, type SavedState } from "./saved-state.ts";
import { checkStates, DEFAULT_USER, startCluster } from "./sim-cluster.ts";
import type { SimShards } from "./sim-shards.ts";

const LIBRARY = "#!lua name=later\nredis.register_function('one', function() return 1 end)";

const machineOf = ({ groups }: SimShards, id: number) => groups[id].leader.replica!.machine;
const firstOf = (shards: SimShards) => shards.services.get(shards.groups[0].leader)!;
const setUser = (shards: SimShards, name: string, ...rules: string[]) =>
  changeAtFirst(shards, { kind: "set", name, rules });
const deleteUser = (shards: SimShards, name: string) =>
  changeAtFirst(shards, { kind: "delete", names: [name] });

function changeAtFirst(
  shards: SimShards,
  proposal: Parameters<ShardService["propose"]>[0],
): string | null {
  return replyOf(shards, (done) =>
    firstOf(shards).propose(proposal, DEFAULT_USER, (outcome) =>
      done(outcome.ok ? null : outcome.errorText),
    ),
  );
}

function configure(shards: SimShards, field: "maxMemoryPolicy" | "searchDialect", value: string) {
  return replyOf(shards, (done) =>
    firstOf(shards).changeSettings([[field, value]], DEFAULT_USER, done),
  );
}

function loadLibrary(shards: SimShards): string | null {
  const command = { name: "function|load", arguments: [Buffer.from(LIBRARY)] };
  return replyOf(shards, (done) =>
    firstOf(shards).runShared(command, DEFAULT_USER, (outcome) =>
      done(outcome.ok ? null : outcome.errorText),
    ),
  );
}

function restoreFirst(shards: SimShards, backup: SavedState): void {
  for (const node of shards.groups[0].nodes) node.kill();
  shards.replace(shards.groups[0], backup);
}

it.each([1, 2, 3])(
  "all shards keep the changes that came after the first shard's backup (seed %i)",
  (seed) => {
    const shards = startCluster(seed);
    expect(setUser(shards, "leaver", "on", "nopass")).toBeNull();
    expect(configure(shards, "maxMemoryPolicy", "allkeys-lru")).toBeNull();
    const backup = saveState(machineOf(shards, 0));
    expect([
      deleteUser(shards, "leaver"),
      setUser(shards, "newcomer", "on", "nopass"),
      configure(shards, "maxMemoryPolicy", "noeviction"),
      loadLibrary(shards),
    ]).toEqual([null, null, null, null]);
    const { users } = machineOf(shards, 0).users.record();
    restoreFirst(shards, backup);
    shards.until("the start", () => shards.booting.size === 0);
    shards.until("the repair", () => {
      for (const { replica } of [...shards.groups[1].nodes, ...shards.groups[2].nodes])
        expect(replica!.machine.users.get("leaver")).toBeUndefined();
      return machineOf(shards, 0).shards.record!.repair === undefined;
    });
    checkStates(shards);
    for (const id of [0, 1, 2]) {
      const machine = machineOf(shards, id);
      expect(machine.users.record().users).toEqual(users);
      expect(machine.settings.current.maxMemoryPolicy).toBe("noeviction");
      expect(machine.scripts.libraries.record()).toHaveLength(1);
      expect(machine.shards.record!.inherited).toBeUndefined();
    }
  },
);

it("the changes during the repair survive when the shard with the newest state joins last", () => {
  const shards = startCluster(4);
  for (const name of ["leaver", "revoked", "changed"]) setUser(shards, name, "on", "nopass");
  const backup = saveState(machineOf(shards, 0));
  isolate(shards, 1);
  expect([
    deleteUser(shards, "leaver"),
    setUser(shards, "newcomer", "on"),
    configure(shards, "maxMemoryPolicy", "volatile-lru"),
  ]).toEqual([null, null, null]);
  const sharedId = machineOf(shards, 2).users.get("newcomer")!.id;
  isolate(shards, 2);
  restoreFirst(shards, backup);
  shards.until(
    "shard 1 joins",
    () => shards.booting.size === 0 && machineOf(shards, 1).shards.record!.repair !== undefined,
  );

  deleteUser(shards, "revoked");
  setUser(shards, "changed", "off");
  setUser(shards, "leaver", "~*");
  setUser(shards, "rescuer", "on");
  configure(shards, "searchDialect", "2");
  expect(machineOf(shards, 0).users.get("rescuer")!.id).toBe(sharedId);
  expect(loadLibrary(shards)).toMatch(/^CLUSTERDOWN .* newer definitions/);

  shards.links.isCut = () => false;
  checkStates(shards);
  for (const id of [0, 1, 2]) {
    const { users, settings } = machineOf(shards, id);
    expect(users.all().map(({ name }) => name)).toEqual([
      "changed",
      "default",
      "newcomer",
      "rescuer",
    ]);
    expect(users.get("changed")!.isEnabled).toBe(false);
    // A connection of one of the two users must not become one of the other.
    expect(users.byId(sharedId)).toBeUndefined();
    expect(settings.current).toMatchObject({ maxMemoryPolicy: "volatile-lru", searchDialect: 2 });
  }
  expect(loadLibrary(shards)).toBeNull();
});
