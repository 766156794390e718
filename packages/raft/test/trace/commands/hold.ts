/** Holds a node's disk writes until `persist`. `hold a`. */
import { wordAt, type Command } from "../command.ts";

export const hold: Command = (world, line) => {
  world.held.add(wordAt(line, 0));
};
