/** An answer as bytes of their own: for what is sent later, or to many. */
import { RespReply } from "./encoder.ts";
import type { Reply } from "./reply.ts";

const scratch = new RespReply();

/** What `write` answers, in a version of the protocol. `write` must not encode anything else meanwhile. */
export function encodeReply(protocol: 2 | 3, write: (reply: Reply) => void): Buffer {
  scratch.protocol = protocol;
  write(scratch);
  const bytes = Buffer.from(scratch.peekPending());
  scratch.discard();
  return bytes;
}
