/** Prints the value of `ferrite show`. */
import type { PastValue } from "@ferrite/node/backup";
import {
  readStoredVector,
  readValue,
  ValueInput,
  type ValueVisitor,
  type VectorSetFacts,
} from "@ferrite/node/rdb";
import { CliError } from "../errors.ts";
import { streamIdText } from "../import/key-request.ts";
import { jsonBytes, keyText } from "../terminal/key-text.ts";
import { timeText } from "../terminal/time-option.ts";
import type { HistoryFlags } from "./history-options.ts";
import { Replay, requireComplete, type Timeline } from "./timeline.ts";

type Cell = Buffer | string | number | readonly Buffer[] | undefined;
/** One element of a value. A cell that is not a `Buffer` is safe to print. */
type Item = Readonly<Record<string, Cell>>;

/** Returns the exit status. @throws CliError, BackupError */
export async function showValue(
  timeline: Timeline,
  key: string,
  { at, db = 0, json }: HistoryFlags & { readonly at: number },
): Promise<number> {
  const { world } = timeline;
  const name = Buffer.from(key);
  using replay = new Replay(timeline, {
    sinceMs: at + 1,
    selects: () => false,
    onRequest: () => undefined,
  });
  await replay.run(at);
  requireComplete(timeline, replay, at + 1, at);
  if (replay.endMs < at)
    throw new CliError("notFound", `the history ends at ${timeText(replay.endMs)}`);
  // At the end of a move no shard owns the slot, and both have the key.
  const owners = replay.groups.filter((group) => group.owns(name));
  const holder = owners.at(-1) ?? replay.groups.find(({ state }) => state.has(db, name));
  const value = holder?.state.valueOf(db, name, at) ?? null;
  if (value === null)
    throw new CliError("notFound", `${keyText(name)} did not exist at ${timeText(at)}`);
  const { type, expireAtMs } = value;
  const expires = expireAtMs === null ? undefined : expiryText(expireAtMs);
  if (json) {
    const items: object[] = [];
    visitItems(value, (item) =>
      items.push(
        Object.fromEntries(Object.entries(item).map(([field, cell]) => [field, jsonCell(cell)])),
      ),
    );
    world.print(JSON.stringify({ key, database: db, time: timeText(at), type, expires, items }));
    return 0;
  }
  world.print(
    `${keyText(name)} at ${timeText(at)}: ${type}${expires === undefined ? "" : `, expires ${expires}`}`,
  );
  visitItems(value, (item) => world.print(itemText(item)));
  return 0;
}

/** A key may expire later than a `Date` reaches. */
function expiryText(timeMs: number): string {
  return new Date(timeMs).toJSON() ?? String(timeMs);
}

function jsonCell(cell: Cell): unknown {
  if (Buffer.isBuffer(cell)) return jsonBytes(cell);
  return typeof cell === "object" ? cell.map(jsonBytes) : cell;
}

const UNLABELLED: ReadonlySet<string> = new Set(["value", "field", "fields", "member", "id"]);

function itemText(item: Item): string {
  return Object.entries(item)
    .flatMap(([label, cell]) => {
      if (cell === undefined) return [];
      const words = [cell]
        .flat()
        .map((each) => (Buffer.isBuffer(each) ? keyText(each, Infinity) : String(each)));
      return UNLABELLED.has(label) ? words : [label, ...words];
    })
    .join(" ");
}

function ignore(): void {}

function visitItems({ value, encoded }: PastValue, add: (item: Item) => void): void {
  if (encoded === null) return add({ value: value! });
  let vectors: VectorSetFacts;
  const visitor: ValueVisitor = {
    string: (bytes) => add({ value: bytes }),
    element: (buffer, start, end) => add({ value: buffer.subarray(start, end) }),
    member: (member, atMs) => add({ member, expires: atMs === 0 ? undefined : expiryText(atMs) }),
    scored: (member, score) =>
      add({ member, score: Number.isFinite(score) ? score : String(score) }),
    field: (field, bytes, atMs) =>
      add({ field, value: bytes, expires: atMs === 0 ? undefined : expiryText(atMs) }),
    entry: (id, fields) => add({ id: streamIdText(id), fields: fields.toBuffers() }),
    group: ({ name, lastId }) => add({ group: name, last_delivered: streamIdText(lastId) }),
    pending: ({ id, deliveries }) =>
      add({ pending: streamIdText(id), deliveries: Number(deliveries) }),
    consumer: ({ name }) => add({ consumer: name }),
    consumerPending: (id) => add({ owns: streamIdText(id) }),
    released: (id) => add({ released: streamIdText(id) }),
    vectorSet: (facts) => void (vectors = facts),
    vectorElement({ name, attribute, vector: buffer, norm, range }) {
      const numbers = new Float32Array(vectors.dimensions);
      readStoredVector(
        { buffer, vectorStart: 0, quantization: vectors.quantization, norm, range },
        numbers,
      );
      add({
        member: name,
        vector: numbers.join(","),
        attribute: attribute.length === 0 ? undefined : attribute,
      });
    },
    json: (text) => add({ value: text }),
    sketch: (_type, bytes) => add({ size_bytes: bytes.length }),
    list: ignore,
    set: ignore,
    sortedSet: ignore,
    hash: ignore,
    stream: ignore,
    streamFacts: ignore,
  };
  readValue(encoded[0], new ValueInput(encoded.subarray(1), Infinity), visitor);
}
