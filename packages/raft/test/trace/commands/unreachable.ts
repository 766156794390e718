/** Reports to a node that its link to another node broke. `unreachable a b`. */
import { wordAt, type Command } from "../command.ts";

export const unreachable: Command = (world, line) => {
  world.act(wordAt(line, 0), (node) => node.core.peerUnreachable(wordAt(line, 1)));
};
