/** Mirrors the entries that a simulated node has submitted to its log, without their bytes. */
import type { Entry } from "@ferrite/raft";
import { crc32 } from "node:zlib";
import type { EntryMark, LogMirror } from "../invariants/observer.ts";

export class Mirror implements LogMirror {
  readonly marks: Map<number, EntryMark> = new Map();
  lastIndex = 0;
  baseIndex = 0;
  readonly #checksum: (entry: Entry) => number;

  constructor(checksum = ({ data, kind }: Entry): number => crc32(data, kind)) {
    this.#checksum = checksum;
  }

  markOf(entry: Entry): EntryMark {
    const previous = this.marks.get(entry.index - 1)?.term ?? (entry.index === 1 ? 0 : -1);
    const { term, kind } = entry;
    return { term, kind, sum: this.#checksum(entry), previousTerm: previous };
  }

  write(entry: Entry): EntryMark {
    const mark = this.markOf(entry);
    for (let index = entry.index; index <= this.lastIndex; index++) this.marks.delete(index);
    this.marks.set(entry.index, mark);
    this.lastIndex = entry.index;
    return mark;
  }

  reset(index: number): void {
    this.marks.clear();
    this.lastIndex = index;
    this.baseIndex = index;
  }
}
