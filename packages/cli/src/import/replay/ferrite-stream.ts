/** Undoes the forms in which the replication stream of another Ferrite has what Redis replicas must ignore or must not decide. */
import { StreamReader, type StreamCommand } from "./stream-reader.ts";

const IDMP = Buffer.from("IDMP");
/** Their results depend on random numbers, so their keys are copied again. */
const RANDOM_WRITES = new Set(["topk.add", "topk.incrby"]);

/** `commands` are those of one transaction. */
export function unpackFerriteWrites(commands: readonly StreamCommand[]): readonly StreamCommand[] {
  const unpacked: StreamCommand[] = [];
  for (const command of commands) {
    const { name, words, database } = command;
    if (name === "ping" && words.length === 2) {
      for (const inner of new StreamReader(0).read(words[1]).flatMap((unit) => unit.commands))
        unpacked.push({ ...inner, database, isRepeatable: !RANDOM_WRITES.has(inner.name) });
    } else if (name === "eval" && unpacked.at(-1)?.name === "xadd") {
      // The stream's only script records the idempotent ID of the preceding entry: EVAL script 1 key producer id entry.
      const added = unpacked.pop()!;
      unpacked.push({ ...added, words: added.words.toSpliced(2, 0, IDMP, words[4], words[5]) });
    } else unpacked.push(command);
  }
  return unpacked;
}
