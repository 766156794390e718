/** Parses `client-output-buffer-limit`: groups of `class hard soft seconds`. */
import {
  accept,
  formatBytes,
  parseBytes,
  refuse,
  type Parsed,
  type ValueKind,
} from "./value-kinds.ts";

/** Limits on the replies buffered for a client. 0 means no limit. */
export interface BufferLimit {
  readonly hardBytes: number;
  /** A client that stays above this for longer than `softSeconds` is disconnected too. */
  readonly softBytes: number;
  readonly softSeconds: number;
}

export type ClientClass = "normal" | "replica" | "pubsub";

/** A class that is not named keeps the limit it has. */
export type OutputBufferLimits = Readonly<Partial<Record<ClientClass, BufferLimit>>>;

export const NO_LIMIT: BufferLimit = { hardBytes: 0, softBytes: 0, softSeconds: 0 };

const CLASSES: ReadonlyMap<string, ClientClass> = new Map([
  ["normal", "normal"],
  ["slave", "replica"],
  ["replica", "replica"],
  ["pubsub", "pubsub"],
]);
const CLASS_NAMES: readonly ClientClass[] = ["normal", "replica", "pubsub"];

export const outputBufferLimits: ValueKind<OutputBufferLimits> = {
  label: "`normal <bytes> <soft bytes> <seconds>`",
  manyWords: true,
  addsUp: true,
  parse(value) {
    const words = value.split(/\s+/).filter((word) => word !== "");
    if (words.length % 4 !== 0) {
      return refuse("Wrong number of arguments in buffer limit configuration.");
    }
    const limits: Partial<Record<ClientClass, BufferLimit>> = {};
    for (let at = 0; at < words.length; at += 4) {
      const [name = "", ...numbers] = words.slice(at, at + 4);
      const clientClass = CLASSES.get(name.toLowerCase());
      if (clientClass === undefined) {
        return refuse("Invalid client class specified in buffer limit configuration.");
      }
      const limit = parseLimit(numbers);
      if (!limit.ok) return limit;
      limits[clientClass] = limit.value;
    }
    return accept(limits);
  },
  // In Redis, CONFIG GET shows the replica class under its old name.
  print: (value) =>
    CLASS_NAMES.map((name) => printLimit(name === "replica" ? "slave" : name, value[name])).join(
      " ",
    ),
  fileLines: (value) =>
    CLASS_NAMES.flatMap((name) => {
      const limit = value[name];
      return limit === undefined ? [] : [fileLine(name, limit)];
    }),
};

function parseLimit([hard = "", soft = "", seconds = ""]: readonly string[]): Parsed<BufferLimit> {
  const hardBytes = parseBytes(hard);
  const softBytes = parseBytes(soft);
  if (hardBytes === null || softBytes === null || !/^\d{1,10}$/.test(seconds)) {
    return refuse("Error in hard, soft or soft_seconds setting in buffer limit configuration.");
  }
  return accept({ hardBytes, softBytes, softSeconds: Number(seconds) });
}

function fileLine(name: ClientClass, { hardBytes, softBytes, softSeconds }: BufferLimit): string {
  return `${name} ${formatBytes(hardBytes)} ${formatBytes(softBytes)} ${softSeconds}`;
}

function printLimit(name: string, limit: BufferLimit = NO_LIMIT): string {
  return `${name} ${limit.hardBytes} ${limit.softBytes} ${limit.softSeconds}`;
}
