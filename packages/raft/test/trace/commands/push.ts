/** The leader sends its commit index to followers that lack it. `push a`, `push a b`. */
import { wordAt, type Command } from "../command.ts";

export const push: Command = (world, line) => {
  world.act(wordAt(line, 0), (node) => node.core.pushCommit(line.words[1]));
};
