/** Requests read indexes from a node. `read a 1`, `read a 1 2 3` (all in one Ready). */
import { wordAt, type Command } from "../command.ts";

export const read: Command = (world, line) => {
  world.act(wordAt(line, 0), (node) => {
    line.words.slice(1).forEach((requestId) => node.core.readIndex(Number(requestId)));
  });
};
