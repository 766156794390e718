/** Sends one command to a node over a new RESP connection, as an operator would with redis-cli. */
import { commandBytes } from "../command-bytes.ts";
import { ReplyReader, type SimReply } from "../edge/reply-reader.ts";
import type { VirtualStream } from "../edge/virtual-stream.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNode } from "../sim-node.ts";

/** Timeout for the reply. */
const TIMEOUT_MS = 15_000;

/** Calls `done` once, with the reply or null. Returns false, without calling it, if the node is not listening. */
export function askNode(
  node: SimNode,
  words: readonly string[],
  world: { readonly scheduler: Scheduler; readonly prng: Prng },
  done: (reply: SimReply | null) => void,
): boolean {
  const replies = new ReplyReader();
  let isOver = false;
  const finish = (reply: SimReply | null): void => {
    if (isOver) return;
    isOver = true;
    stream?.endByClient();
    done(reply);
  };
  const events = {
    onData: (bytes: Buffer) => {
      for (const reply of replies.push(bytes)) finish(reply);
    },
    onClosed: () => finish(null),
  };
  const stream: VirtualStream | null = node.connect(events, world.prng.fork());
  if (stream === null) return false;
  stream.send(commandBytes(...words));
  world.scheduler.after(TIMEOUT_MS, () => finish(null));
  return true;
}
