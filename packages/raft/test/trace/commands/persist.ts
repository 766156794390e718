/** Completes a node's held disk writes and stops holding them. `persist a`. */
import { wordAt, type Command } from "../command.ts";

export const persist: Command = (world, line) => {
  world.held.delete(wordAt(line, 0));
  world.act(wordAt(line, 0), () => undefined);
};
