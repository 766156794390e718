/** The data of a scripted scenario with tiering, and the values that its keys may have. */
import type { ColdSegment } from "@ferrite/storage";
import type { Scenario } from "../mutations/scenarios/scenario.ts";
import type { Stage } from "../mutations/scenarios/stage.ts";
import type { SimReply } from "../world/edge/reply-reader.ts";
import { itemsOf, textOf } from "../world/growing-keys.ts";
import type { SimNode } from "../world/sim-node.ts";
import { SettledFiles } from "../world/tiering/settled-files.ts";

const VALUE_BYTES = 1000;
const DEFAULT_USER = 0;

/** About 25 values fit in memory, and four in a segment. Segments are written more slowly than snapshots. */
export const TIERED: Omit<Scenario, "name" | "about" | "play"> = {
  members: 3,
  hasServers: true,
  coldStepMs: 0.5,
  limits: { maxMemoryBytes: 32 * 1024, snapshotChunkBytes: 16 * 1024 },
};

type Words = readonly string[];

export function keyRange(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, at) => `key${from + at}`);
}

export class TieredData {
  readonly #stage: Stage;
  /**
   * The possible values of each key. The empty string stands for a missing key, and a write without a reply leaves two possible
   * values.
   */
  readonly #values = new Map<string, readonly string[]>();
  #writes = 0;

  /** Turns tiering on. */
  constructor(stage: Stage) {
    this.#stage = stage;
    const isOn = ({ replica }: SimNode): boolean =>
      replica!.machine.settings.current.maxDiskBytes > 0;
    const { settings } = stage.servingLeader().replica!;
    // The setting is refused until the feature level has risen.
    for (let tries = 0; tries < 20 && !stage.nodes.every(isOn); tries++) {
      settings.propose([["maxDiskBytes", "1000000"]], DEFAULT_USER, () => undefined);
      stage.wait(() => stage.nodes.every(isOn), 50);
    }
    stage.until("maxdisk", () => stage.nodes.every(isOn));
  }

  /** Returns the replies, which are fewer than the commands if the node dies. */
  ask(node: SimNode, ...commands: readonly Words[]): readonly SimReply[] {
    if (!node.isUp) return [];
    const { life } = node;
    const connection = this.#stage.client.connect(node, this.#stage.prng.fork());
    connection.send(...commands);
    this.#stage.until("replies", () => connection.isAnswered() || node.life !== life, 30_000);
    return connection.replies;
  }

  /** Writes the keys one after the other, and returns the errors. */
  set(node: SimNode, keys: Words): string[] {
    return keys.flatMap((key) => {
      const value = `${key}.${this.#writes++}.`.repeat(VALUE_BYTES).slice(0, VALUE_BYTES);
      return this.#write(node, ["SET", key, value], [key], () => value);
    });
  }

  /** `through` holds words to put before the command, such as those of a script that runs it. */
  append(node: SimNode, key: string, through: Words = []): string[] {
    return this.#write(node, [...through, "APPEND", key, "+"], [key], (value) => `${value}+`);
  }

  /** Overwrites the first byte of the key's value. */
  edit(node: SimNode, key: string): string[] {
    return this.#write(node, ["SETRANGE", key, "0", "K"], [key], (value) => `K${value.slice(1)}`);
  }

  delete(node: SimNode, keys: Words): string[] {
    return this.#write(node, ["DEL", ...keys], keys, () => "");
  }

  /** The keys whose values are in this segment. */
  keysIn(node: SimNode, { id }: ColdSegment): string[] {
    const { keyspace } = node.replica!;
    return [...this.#values.keys()].filter((key) => {
      const ref = keyspace.find(Buffer.from(key), 0, key.length, 0);
      return ref !== 0 && keyspace.cold.segmentIdOf(ref) === id;
    });
  }

  /** Waits until the running nodes have applied the same log and written their segments. */
  rest(): void {
    const isResting = (): boolean => {
      const nodes = this.#stage.nodes.filter((node) => node.isUp);
      const lastIndex = Math.max(...nodes.map((node) => node.facts()!.lastIndex));
      return nodes.every(
        (node) =>
          node.facts()!.appliedIndex === lastIndex && node.cold.tier.files.unwrittenBytes === 0,
      );
    };
    this.#stage.run(30);
    this.#stage.until("the writing of segments", isResting);
  }

  /** Takes a snapshot of the node's present state, unless the node dies. */
  snapshot(node: SimNode): void {
    const { replica } = node;
    if (replica === null) return;
    const { appliedIndex } = replica.machine;
    replica.snapshots.takeNow();
    this.#stage.until(
      "a snapshot",
      () => !node.isUp || replica.snapshots.latestIndex >= appliedIndex,
    );
  }

  /** Reads the keys through the node's server, and compares their values. */
  read(node: SimNode, keys: Words = [...this.#values.keys()]): void {
    const replies = this.ask(node, ...keys.map((key) => ["MGET", key]));
    for (const [at, key] of keys.entries()) {
      const reply = replies[at];
      if (reply.kind === "list" && this.#values.get(key)!.includes(textOf(itemsOf(reply)[0])))
        continue;
      const found = JSON.stringify(reply).slice(0, 100);
      this.#stage.violated("values read back", `${key} on ${node.label} is ${found}`);
    }
  }

  /** Starts the nodes that are down, and checks every value and file on every node. */
  verify(): void {
    const stage = this.#stage;
    for (const node of stage.nodes) if (!node.isUp) node.start();
    stage.until("the starts", () => stage.nodes.every((node) => node.isUp));
    stage.write(stage.servingLeader());
    this.rest();
    for (const node of stage.nodes) this.read(node);
    const files = new SettledFiles(stage.tiering!.watch);
    const flaw = (): string | undefined =>
      stage.nodes.flatMap((node) => files.flawOf(node) ?? []).at(0);
    for (let waitedMs = 0; flaw() !== undefined && waitedMs < 20_000; waitedMs += 50) stage.run(50);
    const left = flaw();
    if (left !== undefined) stage.problems.push(left);
    for (const { replica } of stage.nodes) replica!.keyspace.cold.checkInvariants();
  }

  #write(node: SimNode, words: Words, keys: Words, change: (value: string) => string): string[] {
    if (!node.isUp) return [];
    const reply = this.ask(node, words).at(0);
    const errors = reply?.kind === "error" ? [reply.text] : [];
    const isUnknown = reply === undefined || errors[0]?.startsWith("UNKNOWNOUTCOME");
    if (errors.length > 0 && !isUnknown) return errors;
    for (const key of keys) {
      const before = this.#values.get(key) ?? [""];
      this.#values.set(key, [...(isUnknown ? before : []), ...before.map(change)]);
    }
    return errors;
  }
}
