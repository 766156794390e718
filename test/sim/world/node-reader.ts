/** Runs a read command directly on a node's state, bypassing the server and all consistency checks. */
import { Argv, createCommandTable, RespReply, type ReadCommand } from "@ferrite/node/simulation";
import { ReplyReader, type SimReply } from "./edge/reply-reader.ts";
import type { SimNode } from "./sim-node.ts";

const table = createCommandTable();

/** Returns a nil reply if the node is down. */
export function askNode(node: SimNode, words: readonly string[]): SimReply {
  const machine = node.replica?.machine;
  if (machine === undefined) return { kind: "bulk", text: null };
  const { keyspace, searchIndexes } = machine;
  const argv = new Argv();
  argv.reset(Buffer.from(words.join(""), "latin1"));
  let at = 0;
  for (const word of words) {
    argv.push(at, at + word.length);
    at += word.length;
  }
  const reply = new RespReply();
  const command = table.lookup(argv) as ReadCommand;
  node.cold.peek(() =>
    command.run({
      argv,
      reply,
      keyspace,
      searchIndexes,
      nowMs: 0,
      nowMicroseconds: () => 0,
      random: () => 0,
    }),
  );
  return new ReplyReader().push(reply.takePending())[0];
}
