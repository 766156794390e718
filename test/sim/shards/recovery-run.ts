/**
 * One simulation of a quorum loss during a move. The lost shard is recovered from one node's log or restored from a backup, and the
 * documented procedure must give every slot one owner without losing a key that has survived.
 */
import {
  countSlots,
  hasSlot,
  lostSlots,
  slotOf,
  withoutSlots,
  type ShardChange,
  type SlotRanges,
} from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import { ClusterClient } from "./cluster-client.ts";
import type { MoveFault } from "./move-faults.ts";
import { saveState, type SavedState } from "./saved-state.ts";
import { checkStates, DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import type { SimGroup, SimShards } from "./sim-shards.ts";

const TAGS = Array.from({ length: 60 }, (_, index) => `t${index}`);
/** Together the keys of the moving slots fill more than one batch. */
const LARGE_BYTES = 40_000;
const WRITERS = 2;

const slotOfKey = (key: string): number => slotOf(Buffer.from(key));

/** @throws Violation */
export function runRecovery(seed: number, planned: MoveFault): void {
  const shards = startCluster(seed);
  const { prng, groups, scheduler } = shards;
  const [role] = planned.fault.split(" ");
  // When the source or the target is lost, it may also be the first shard.
  const movers = role === "first" ? groups.slice(1) : groups;
  const source = prng.pick(movers);
  const target = prng.pick(movers.filter((group) => group !== source));
  const victim = role === "first" ? groups[0] : role === "source" ? source : target;
  const client = new ClusterClient(shards);
  const acknowledged = TAGS.map((tag) => `stored:{${tag}}`);
  for (const key of acknowledged) client.ask("SET", key, "value");

  let backup = saveState(victim.leader.replica!.machine);
  const isOld = planned.fault.endsWith("an old backup");
  if (isOld) {
    // The backup lacks a slot that the victim has gained since, and has one that it has given away.
    const other = prng.pick(groups.filter((group) => group !== victim));
    moveAndWait(shards, slotsOfTags(tagsOf(victim).slice(0, 1)), other);
    moveAndWait(shards, slotsOfTags(tagsOf(other).slice(-1)), victim);
  }
  const tags = tagsOf(source).slice(1, 3);
  const slots = slotsOfTags(tags);
  for (let index = 0; index < 8; index++) {
    acknowledged.push(`large:{${tags[index % 2]}}${index}`);
    client.ask("SET", acknowledged.at(-1)!, "x".repeat(LARGE_BYTES));
  }
  if (!isOld) backup = saveState(victim.leader.replica!.machine);

  const stopWriters = startWriters(shards, tags, acknowledged);
  let loss: Loss | null = null;
  let isReplaced = false;
  let isStruck = false;
  shards.onStep = (step, moment) => {
    if (isStruck || step !== planned.step || moment !== planned.moment) return;
    isStruck = true;
    scheduler.after(0, () => {
      const isRecovery = planned.fault.endsWith("recovered");
      const state = isRecovery ? shards.survivorOf(victim, prng.pick(victim.nodes)) : backup;
      for (const node of victim.nodes) node.kill();
      // The other shards get time to react, for example to delete what they have given away.
      scheduler.after(prng.pick([20, 1500]), () => {
        loss = lossOf(shards, victim, state, acknowledged);
        shards.replace(victim, state);
        isReplaced = true;
      });
    });
  };
  askUntil(shards, "the fault", { kind: "move", slots, to: target.id }, () => isStruck);
  shards.until("the replacement", () => isReplaced);

  // The manual's procedure: invite a further shard, and accept the loss of slots that no shard has.
  const { member } = shards.groups[victim.id].nodes[0];
  const entry = () => firstMap(shards)?.shards.find(({ id }) => id === victim.id);
  const hasJoined = (): boolean => entry()?.members[0]?.id === member.id;
  if (victim.id === 0) shards.until("the first shard", hasJoined);
  else
    askUntil(
      shards,
      "the invitation",
      { kind: "add", id: victim.id, names: [member.name] },
      hasJoined,
    );
  shards.until("the repair", () => isLeaderIdle(shards));
  const lost = lostSlots(firstMap(shards)!);
  if (lost.length > 0) {
    const change = { kind: "repair", revision: firstMap(shards)!.revision } as const;
    askUntil(shards, "lost slots", change, () => lostSlots(firstMap(shards)!).length === 0);
    shards.until("their new owner", () => isLeaderIdle(shards));
  }
  // Slots must be able to move again after the recovery.
  moveAndWait(shards, slots, shards.groups[target.id]);
  moveAndWait(shards, slots, shards.groups[source.id]);
  stopWriters();
  checkStates(shards);
  checkLoss(shards, loss!, lost, acknowledged);
}

function tagsOf({ owned }: SimGroup): string[] {
  return TAGS.filter((tag) => hasSlot(owned, slotOfKey(tag)));
}

function slotsOfTags(tags: readonly string[]): SlotRanges {
  return tags
    .map(slotOfKey)
    .toSorted((one, other) => one - other)
    .map((slot) => [slot, slot]);
}

/** The operator repeats a request that may have been lost. */
function askUntil(
  shards: SimShards,
  what: string,
  change: ShardChange,
  isDone: () => boolean,
): void {
  let askedAtMs = -Infinity;
  shards.until(what, () => {
    if (isDone()) return true;
    if (shards.scheduler.nowMs - askedAtMs < 1500) return false;
    askedAtMs = shards.scheduler.nowMs;
    shards.services.get(shards.groups[0].leader)?.change(change, DEFAULT_USER, () => undefined);
    return false;
  });
}

function moveAndWait(shards: SimShards, slots: SlotRanges, to: SimGroup): void {
  const isDone = (): boolean => withoutSlots(slots, to.owned).length === 0 && isLeaderIdle(shards);
  askUntil(shards, "a move", { kind: "move", slots, to: to.id }, isDone);
}

/** Each write creates a key of its own. Returns the function that stops the writers. */
function startWriters(
  shards: SimShards,
  tags: readonly string[],
  acknowledged: string[],
): () => void {
  const { scheduler, prng } = shards;
  const startMs = scheduler.nowMs;
  let count = 0;
  let running = WRITERS;
  let isStopped = false;
  for (let writer = 0; writer < WRITERS; writer++) {
    const client = new ClusterClient(shards);
    const write = (): void => {
      if (isStopped) return void running--;
      const key = `written:{${prng.pick(tags)}}${count++}`;
      return client.send(["SET", key, "value"], ({ outcome }) => {
        if (outcome === "ok") acknowledged.push(key);
        scheduler.after(prng.next() * (scheduler.nowMs - startMs < 200 ? 2 : 40), write);
      });
    };
    write();
  }
  return () => {
    isStopped = true;
    shards.until("the last writes", () => running === 0);
  };
}

interface Loss {
  /** Acknowledged keys that are in no complete copy of their slot any more. */
  readonly keys: ReadonlySet<string>;
  /** Slots of which some shard has a complete copy, however old. */
  readonly survivingSlots: readonly SlotRanges[];
}

/** Determines what is unrecoverable when the replacement starts, from the data and not from the epochs. */
function lossOf(
  shards: SimShards,
  victim: SimGroup,
  replacement: SavedState,
  acknowledged: readonly string[],
): Loss {
  const states = shards.groups.map((group) =>
    group === victim ? replacement : saveState(group.leader.replica!.machine),
  );
  const copies = states.flatMap(({ header, keys }) => {
    const { owned, incoming, outgoing } = header.shard!;
    const prepared = incoming?.phase === "prepared" ? [incoming.slots] : [];
    const intact = outgoing?.intactEpoch === undefined ? [] : [outgoing.slots];
    return [owned, ...prepared, ...intact].map((slots) => ({ slots, keys }));
  });
  const survives = (key: string): boolean =>
    copies.some(({ slots, keys }) => keys.has(key) && hasSlot(slots, slotOfKey(key)));
  return {
    keys: new Set(acknowledged.filter((key) => !survives(key))),
    survivingSlots: copies.map(({ slots }) => slots),
  };
}

function checkLoss(
  shards: SimShards,
  loss: Loss,
  lost: SlotRanges,
  acknowledged: readonly string[],
): void {
  for (const slots of loss.survivingSlots) {
    if (countSlots(withoutSlots(slots, lost)) === countSlots(slots)) continue;
    throw new Violation("lost slots", "a slot was given up although a shard had all its keys");
  }
  const stored = shards.groups.map(({ leader }) => saveState(leader.replica!.machine).keys);
  const missing = acknowledged.find(
    (key) => !loss.keys.has(key) && !stored.some((keys) => keys.has(key)),
  );
  if (missing !== undefined)
    throw new Violation(
      "stored values",
      `${missing} survived the fault but was lost in the repair`,
    );
  const owned = shards.groups.reduce((count, group) => count + countSlots(group.owned), 0);
  if (owned !== 16_384) throw new Violation("one owner", `${owned} slots have an owner`);
}
