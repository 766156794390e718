/** What the commands for expiring elements need to know about hashes and about sets. */
import type { ByteRange } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { SEEK_NS } from "../costs.ts";
import type { KeyEvent } from "../key-event.ts";
import { chargesNames } from "../../replay/level-rules.ts";

export interface Elements {
  find(bytes: Uint8Array, start: number, end: number): boolean;
  /** The deadline of the element last passed to `find`, or 0. */
  readonly deadlineMs: number;
}

export interface EditedElements extends Elements {
  readonly isMissing: boolean;
  setDeadline(name: ByteRange, timeMs: number): void;
  delete(bytes: Uint8Array, start: number, end: number): boolean;
}

export interface ElementKind {
  readonly facts: {
    readonly group: "hash" | "set";
    readonly since: string;
    readonly needsLevel?: number;
  };
  /** The names of its commands and events begin with this letter. */
  readonly letter: "h" | "s";
  readonly noun: "field" | "member";
  readonly keyword: "FIELDS" | "MEMBERS";
  readonly events: KeyEvent;
  readonly removalEvent: "hdel" | "srem";
  /** Both open the key at argument 1, and return null after a WRONGTYPE reply. */
  openToRead(context: KeyContext): Elements | null;
  openToWrite(context: WriteContext): EditedElements | null;
}

const DEADLINE_NS = 5 * SEEK_NS;
const NAME_BYTE_NS = 6;
const NAME_COPIES = 4;

/** The work of changing one deadline. It may be the earliest, and the key then gets another place in the calendar, which holds its name. */
export function deadlineNs(keyBytes: number): number {
  return DEADLINE_NS + keyBytes * NAME_BYTE_NS;
}

/** Charges for `count` deadlines in the key at argument `index`. With `isDeclared`, only for its name. @throws OverBudget */
export function chargeDeadlines(
  { argv, budget, featureLevel }: WriteContext,
  index: number,
  count: number,
  isDeclared = false,
): void {
  if (!chargesNames(featureLevel)) return;
  const nsEach = deadlineNs(argv.length(index)) - (isDeclared ? DEADLINE_NS : 0);
  budget?.require(count * nsEach, argv.length(index) * NAME_COPIES);
}

/** The element at argument `index` belongs to the next change that the command reports. */
export function noteElement({ argv, changedElements }: WriteContext, index: number): void {
  changedElements?.push(argv.latin1(index));
}
