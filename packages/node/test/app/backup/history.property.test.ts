/** Random requests from the command table run on a state whose history is recorded. Comparing all keys before and after is the oracle. */
import type { Entry } from "@ferrite/raft";
import { expect, it, vi } from "vitest";
import { keyRequest } from "../../../../cli/src/import/key-request.ts";
import { keyOfId, toBytes } from "../../../../cli/src/import/keys.ts";
import type { Prng } from "../../../../../test/compat/prng.ts";
import { atDepth } from "../../../../../test/depth.ts";
import { familyOf } from "../../../../../test/fuzz/command-rounds.ts";
import { roundName, roundRandom, rounds } from "../../../../../test/fuzz/fuzz-seed.ts";
import {
  RecordedState,
  type PastRequest,
  type PastValue,
} from "../../../src/app/backup/history.ts";
import { keyAt } from "../../../src/app/export/lost-values.ts";
import { contentsOf } from "../../../src/engine/rdb/value-contents.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import { BatchKind, BatchReader } from "../../../src/engine/state-machine/batch.ts";
import { ColdMachine } from "../../engine/state-machine/cold-machine.ts";
import { RandomWorkload, WRITES } from "../../engine/state-machine/random-workload.ts";

const FAMILIES = [...new Set(WRITES.map(familyOf))];
const STEPS = 150;

type Values = ReadonlyMap<string, PastValue>;

/** What an entry with one request has done. `stored` has the keys that have expired too, and `visible` does not. */
interface Observed {
  readonly text: string;
  readonly requests: readonly PastRequest[];
  readonly stored: readonly [before: Values, after: Values];
  readonly visible: Values;
  readonly nowMs: number;
}

class ObservedMachine extends ColdMachine {
  readonly state: RecordedState;
  observed: Observed[] = [];
  #requests: PastRequest[] = [];

  constructor() {
    super();
    this.state = new RecordedState(this.machine, {
      selects: () => true,
      onRequest: (request) => this.#requests.push(request),
      warn: (text) => expect.fail(text),
    });
  }

  values(nowMs: number): Values {
    const { keyspace } = this.machine;
    const keys: ReturnType<typeof keyAt>[] = [];
    keyspace.scanAll(0n, Infinity, 1, (ref) => keys.push(keyAt(keyspace, ref)));
    const values = new Map<string, PastValue>();
    for (const { database, name } of keys) {
      const value = this.state.valueOf(database, name, nowMs);
      if (value !== null) values.set(`${database} ${name.toString("latin1")}`, value);
    }
    return values;
  }

  protected override run(entry: Entry, listener: ApplyListener): void {
    const reader = new BatchReader();
    reader.open(entry.data);
    const apply = (): void =>
      this.machine.apply(entry, {
        ...this.state.listenerFor(entry),
        batch: listener.batch.bind(listener),
      });
    // Longer entries of commands only set up a value.
    if (reader.count > 1 && reader.kind === BatchKind.Commands) return apply();
    const [before, visible] = [this.values(1), this.values(this.timeMs)];
    const requests = (this.#requests = []);
    apply();
    const text = Buffer.from(entry.data).toString("latin1", 64);
    return void this.observed.push({
      text,
      requests,
      stored: [before, this.values(1)],
      visible,
      nowMs: this.timeMs,
    });
  }
}

/** The order of a collection's elements depends on its encoding, which an undo need not keep. A stream's bytes have all of its state. */
function contents(value: PastValue | undefined): string {
  if (value === undefined) return "nothing";
  const { type, expireAtMs, encoded } = value;
  const bytes = type === "stream" ? encoded : value.value;
  return JSON.stringify([type, expireAtMs, bytes?.toString("latin1") ?? contentsOf(encoded!)]);
}

function differences(before: Values, after: Values): string[] {
  const isSame = (one?: PastValue, other?: PastValue): boolean => {
    const [left, right] = [one, other].map((value) => value?.value ?? value?.encoded);
    return (
      (one?.expireAtMs === other?.expireAtMs && left && right && left.equals(right)) ||
      contents(one) === contents(other)
    );
  };
  return [...new Set([...before.keys(), ...after.keys()])].filter(
    (id) => !isSame(before.get(id), after.get(id)),
  );
}

function checkHistory({ text, requests, stored, nowMs }: Observed): void {
  const listed = new Map(requests.flatMap(({ changes }) => [...changes]));
  // A flush or swap also moves the keys that have expired, which no client can see.
  const isUnseen = (id: string): boolean =>
    /flush|swapdb/.test(text) &&
    stored.every((values) => !values.has(id) || (values.get(id)!.expireAtMs ?? Infinity) < nowMs);
  const changed = differences(...stored).filter((id) => listed.has(id) || !isUnseen(id));
  const request = text.slice(0, 300).replaceAll("\r\n", " ");
  expect(
    changed.filter((id) => !listed.has(id)),
    `keys that the history lacks after ${request}`,
  ).toEqual([]);
  // A write that stores the same value again counts too, but only for a key that it names.
  const isUnfounded = ([id, events]: [string, string]): boolean =>
    events === "" ||
    !(
      changed.includes(id) ||
      /flush|swapdb/.test(events) ||
      text.includes(`\r\n${keyOfId(id).name}\r\n`)
    );
  expect([...listed].filter(isUnfounded), `keys that have not changed in ${request}`).toEqual([]);
}

function checkUndo(
  node: ObservedMachine,
  { text, requests, visible }: Observed,
  sequence: number,
): void {
  const { state, machine } = node;
  node.apply(["FERRITE.IMPORT UNDO id"]);
  const commands = requests
    .flatMap(({ changes }) => [...changes.keys()])
    .flatMap((id) => {
      const { database, name: latin1 } = keyOfId(id);
      const name = toBytes(latin1);
      const value = visible.get(id);
      const seen = [0, machine.changes.stamps.count, Number(state.has(database, name))].map(String);
      const write = value
        ? keyRequest({ ...value, name, kind: "module" }, "replace")
        : ["UNLINK", name];
      return [["SELECT", String(database)], ["FERRITE.IMPORT", "IF", name, ...seen], write];
    });
  const words = commands.flatMap((command) => [String(command.length), ...command]);
  const head = ["FERRITE.IMPORT", "APPLY", "id", "0", String(sequence)];
  expect(node.apply([encodeRequest([...head, ...words]), "FERRITE.IMPORT END id"])).toBe(
    "+OK\r\n:0\r\n",
  );
  const now = node.values(node.timeMs);
  const wrong = differences(visible, now).map((id) => [
    id,
    contents(visible.get(id)),
    contents(now.get(id)),
  ]);
  expect(wrong, `keys after the undo of ${text.slice(0, 300).replaceAll("\r\n", " ")}`).toEqual([]);
}

function run(family: string, random: Prng): number {
  const node = new ObservedMachine();
  const workload = new RandomWorkload([node], random, family);
  let undone = 0;
  for (let step = 1; step <= STEPS; step++) {
    node.observed = [];
    workload.step();
    node.observed.forEach(checkHistory);
    const last = node.observed.at(-1);
    if (last?.requests.length !== 1 || !random.oneIn(2)) continue;
    checkUndo(node, last, step);
    undone++;
  }
  return undone;
}

it("the history of a key has exactly the requests that have written it, and an undo restores the state before the last request", () => {
  let undone = 0;
  for (let round = 0; round < rounds(atDepth(1, 8)) * FAMILIES.length; round++) {
    const family = FAMILIES[round % FAMILIES.length];
    try {
      undone += run(family, roundRandom(round));
    } catch (cause) {
      throw new Error(`${family} failed in ${roundName(round)}`, { cause });
    }
  }
  expect(undone).toBeGreaterThan(10 * FAMILIES.length);
});

it("the property test detects a history without the changes of consumer groups", () => {
  using _planted = vi.spyOn(RecordedState.prototype, "keyAltered").mockReturnValue();
  expect(() => {
    for (let round = 0; round < 10; round++) run("stream", roundRandom(round));
  }).toThrow("keys that the history lacks");
});

it("a request that has changed more keys than the limit is refused with advice", () => {
  const node = new ObservedMachine();
  node.state.keysMax = 2;
  node.apply(["MSET a 1 b 2"]);
  expect(() => node.apply(["MSET a 1 b 2 c 3"])).toThrow("more than 2 keys have changed");
});
