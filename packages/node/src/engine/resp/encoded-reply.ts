/** Encodes a reply into its own buffer, for sending later or to many clients. */
import { RespReply } from "./encoder.ts";
import type { Reply } from "./reply.ts";

const scratch = new RespReply();

/** Not reentrant: `write` must not call `encodeReply`. */
export function encodeReply(protocol: 2 | 3, write: (reply: Reply) => void): Buffer {
  scratch.protocol = protocol;
  write(scratch);
  const bytes = Buffer.from(scratch.peekPending());
  scratch.discard();
  return bytes;
}
