/**
 * Microbenchmark of applying writes, which every node does:
 * `node --conditions=@ferrite/source packages/node/bench/apply.ts [commands]`, where commands is a list such as `set,zadd`.
 * Prints CPU time, which is comparable on a busy machine. No client waits for replies, as on every node except the client's.
 */
import { EntryKind, type Entry } from "@ferrite/raft";
import { createCommandTable } from "../src/server/commands/all-commands.ts";
import { FEATURE_LEVEL_MAX } from "../src/engine/feature-level.ts";
import { accessPorts } from "../src/app/startup/boot/access-ports.ts";
import type { ApplyListener } from "../src/engine/state-machine/apply-listener.ts";
import {
  BatchBuilder,
  BatchKind,
  NO_ORIGIN,
  NODE_ACTOR_ID,
  stamp,
  uuidBytes,
} from "../src/engine/state-machine/batch.ts";
import { encodeInternalWrite, InternalWrite } from "../src/engine/state-machine/internal-writes.ts";
import { StateMachine } from "../src/engine/state-machine/state-machine.ts";
import { sha1 } from "../src/platform/os/sha1.ts";

/** Roughly the batch size that 50 concurrent clients produce. */
const BATCH_COMMANDS = 25;
const ROUND_COMMANDS = 20_000;
const ROUNDS = 5;
/** Warm-up rounds, until V8 has compiled the code and the collections are large. */
const WARM_UP_ROUNDS = 3;
/** More elements than all rounds remove. */
const FILLED_ELEMENTS = 250_000;
const DIGITS = 12;
const TIME_MS = 1_800_000_000_000;
const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");
const VALUE = "x".repeat(64);
const SCRIPT =
  "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) return old";

/** A workload. `{n}` is replaced with a random number less than `below`. */
interface Load {
  readonly words: readonly string[];
  readonly below: number;
  /** A blocking command that precedes each command and waits for its data. The reported time is the mean of both. */
  readonly waiter?: readonly string[];
  readonly prepare?: readonly string[];
  /** Creates the elements that the command consumes. It runs beforehand, with ascending numbers. */
  readonly fill?: readonly string[];
}

const MANY = 1_000_000_000;
const LOADS: Readonly<Record<string, Load>> = {
  set: { words: ["SET", "key:{n}", VALUE], below: 100_000 },
  hset: { words: ["HSET", "hash", "element:{n}", VALUE], below: 100_000 },
  sadd: { words: ["SADD", "set", "element:{n}"], below: MANY },
  zadd: { words: ["ZADD", "zset", "{n}", "element:{n}"], below: MANY },
  xreadgroup: {
    words: ["XREADGROUP", "GROUP", "group", "consumer", "COUNT", "1", "STREAMS", "stream", ">"],
    below: 1,
    prepare: ["XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM"],
    fill: ["XADD", "stream", "*", "field", "element:{n}"],
  },
  xadd: { words: ["XADD", "stream", "*", "field", "element:{n}"], below: MANY },
  "xadd-max": { words: ["XADD", "stream:{n}", "MAXLEN", "100", "*", "f", "v"], below: 10 },
  lpush: { words: ["LPUSH", "list", "element:{n}"], below: MANY },
  lpop: { words: ["LPOP", "list"], below: 1, fill: ["RPUSH", "list", "element:{n}"] },
  rpop: { words: ["RPOP", "list"], below: 1, fill: ["RPUSH", "list", "element:{n}"] },
  spop: { words: ["SPOP", "set"], below: 1, fill: ["SADD", "set", "element:{n}"] },
  zpopmin: { words: ["ZPOPMIN", "zset"], below: 1, fill: ["ZADD", "zset", "{n}", "element:{n}"] },
  "to-blpop": { words: ["LPUSH", "list", "element"], below: 1, waiter: ["BLPOP", "list", "0"] },
  "to-group": {
    words: ["XADD", "stream", "MAXLEN", "100", "*", "f", "v"],
    below: 1,
    waiter: "XREADGROUP GROUP group consumer BLOCK 0 NOACK STREAMS stream >".split(" "),
    prepare: ["XGROUP", "CREATE", "stream", "group", "0", "MKSTREAM"],
  },
  evalsha: {
    words: ["EVALSHA", sha1(Buffer.from(SCRIPT)).toString("hex"), "1", "key:{n}", VALUE],
    below: 100_000,
    prepare: ["SCRIPT", "LOAD", SCRIPT],
  },
};

const table = createCommandTable();
const access = accessPorts(table);
const listener: ApplyListener = {
  batch: () => null,
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: () => undefined,
  membersChanged: () => undefined,
};
let randomState = 12345;
function random(below: number): number {
  randomState = (Math.imul(randomState, 1664525) + 1013904223) >>> 0;
  return Math.floor((randomState / 2 ** 32) * below);
}

function request(words: readonly string[]): Buffer {
  return Buffer.from(
    `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`,
  );
}

/** A reusable request whose number is overwritten for each use. */
class Requests {
  readonly #bytes: Buffer;
  readonly #places: readonly number[];

  constructor(words: readonly string[]) {
    const mark = "#".repeat(DIGITS);
    this.#bytes = request(words.map((word) => word.replace("{n}", mark)));
    this.#places = [...this.#bytes.toString().matchAll(new RegExp(mark, "g"))].map(
      ({ index }) => index,
    );
  }

  with(number: number): Buffer {
    for (const offset of this.#places) {
      for (let at = offset + DIGITS - 1, rest = number; at >= offset; at -= 1) {
        this.#bytes[at] = 0x30 + (rest % 10);
        rest = Math.floor(rest / 10);
      }
    }
    return this.#bytes;
  }
}

const builder = new BatchBuilder(BatchKind.Commands);

/** Returns the first log entry, which raises a new cluster to the highest feature level. */
function raisingEntry(): Entry {
  const batch = new BatchBuilder(BatchKind.Raise);
  const record = encodeInternalWrite(InternalWrite.RaiseLevel, [`${FEATURE_LEVEL_MAX}`, "0.0.0"]);
  batch.add(record, 0, record.length, NODE_ACTOR_ID);
  const data = batch.seal(NO_ORIGIN);
  stamp(data, { timeMs: TIME_MS, seed: 0 });
  return { index: 1, term: 1, kind: EntryKind.Normal, data };
}

class Applied {
  readonly #machine = new StateMachine({
    commands: table,
    sha1,
    hashSeed: 1,
    configuration: { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] },
    members: [],
    access,
  });
  readonly #next: () => Buffer;

  constructor({ words, below, waiter, prepare, fill }: Load) {
    const requests = new Requests(words);
    const waiting = waiter === undefined ? null : request(waiter);
    let count = 0;
    this.#next = () =>
      waiting !== null && count++ % 2 === 0 ? waiting : requests.with(random(below));
    this.#machine.apply(raisingEntry(), listener);
    if (prepare !== undefined) {
      this.#machine.apply(
        this.#entry(2, 1, () => request(prepare)),
        listener,
      );
    }
    if (fill !== undefined) this.#fill(new Requests(fill));
  }

  #fill(requests: Requests): void {
    let number = 0;
    for (let left = FILLED_ELEMENTS; left > 0; left -= BATCH_COMMANDS) {
      const index = this.#machine.appliedIndex + 1;
      const entry = this.#entry(index, BATCH_COMMANDS, () => requests.with(number++));
      this.#machine.apply(entry, listener);
    }
  }

  /** Runs one round and returns the microseconds per command. */
  run(): number {
    const first = this.#machine.appliedIndex + 1;
    const entries = Array.from({ length: ROUND_COMMANDS / BATCH_COMMANDS }, (_, at) =>
      this.#entry(first + at, BATCH_COMMANDS, this.#next),
    );
    const before = process.cpuUsage();
    for (const entry of entries) this.#machine.apply(entry, listener);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / ROUND_COMMANDS;
  }

  #entry(index: number, count: number, next: () => Buffer): Entry {
    for (let added = 0; added < count; added += 1) {
      const bytes = next();
      builder.add(bytes, 0, bytes.length, 0);
    }
    const data = builder.seal({
      nodeBytes: NODE,
      incarnation: 1,
      sequence: index - 1,
      aclRevision: 0,
    });
    stamp(data, { timeMs: TIME_MS + index, seed: index });
    return { index, term: 1, kind: EntryKind.Normal, data };
  }
}

const median = (times: readonly number[]): number =>
  times.toSorted((one, other) => one - other)[Math.floor(times.length / 2)];

const names = process.argv[2]?.split(",") ?? Object.keys(LOADS);
const machines = names.map((name) => new Applied(LOADS[name]));
const times = names.map((): number[] => []);
for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round += 1) {
  for (const [at, machine] of machines.entries()) {
    const time = machine.run();
    if (round >= 0) times[at].push(time);
  }
}
for (const [at, name] of names.entries()) {
  process.stdout.write(`${name.padEnd(10)} ${median(times[at]).toFixed(2).padStart(6)} µs\n`);
}
