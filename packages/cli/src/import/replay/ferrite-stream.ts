/** Undoes the forms in which the replication stream of another Ferrite has what Redis replicas must ignore or must not decide. */
import { StreamReader, type StreamCommand } from "./stream-reader.ts";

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
    } else if (name === "eval") {
      // The stream's only script runs a command that a replica may lack: EVAL script 1 key command...
      unpacked.push({ name: words[4].toString().toLowerCase(), words: words.slice(4), database });
    } else unpacked.push(command);
  }
  return unpacked;
}
