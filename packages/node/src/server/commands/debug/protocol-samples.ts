/**
 * DEBUG PROTOCOL: a sample reply of each RESP type. Client libraries test their parsers with them, so they match Redis
 * exactly.
 */
import type { LaterContext } from "../edge-command.ts";

const WRONG_TYPE_NAME =
  "ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false";

type Sample = (context: LaterContext) => void;

const SAMPLES: Readonly<Record<string, Sample>> = {
  string: ({ reply }) => reply.bulkText("Hello World"),
  integer: ({ reply }) => reply.integer(12345),
  // oxlint-disable-next-line approx-constant -- Redis says this, and not pi
  double: ({ reply }) => reply.double(3.141),
  bignum: ({ reply }) => reply.bigNumber("1234567999999999999999999999999999999"),
  null: ({ reply }) => reply.nullBulk(),
  array: ({ reply }) => {
    reply.array(3);
    for (let number = 0; number < 3; number++) reply.integer(number);
  },
  set: ({ reply }) => {
    reply.set(3);
    for (let number = 0; number < 3; number++) reply.integer(number);
  },
  map: ({ reply }) => {
    reply.map(3);
    for (let number = 0; number < 3; number++) {
      reply.integer(number);
      reply.boolean(number === 1);
    }
  },
  attrib: ({ reply, client }) => {
    // RESP2 has no attributes.
    if (client.protocol === 3) reply.raw?.(ATTRIBUTE);
    reply.bulkText("Some real reply following the attribute");
  },
  push: ({ reply, client }) => {
    if (client.protocol === 2) return reply.error("ERR RESP2 is not supported by this command");
    reply.bulkText("Some real reply following the push reply");
    reply.push(2);
    reply.bulkText("server-cpu-usage");
    return reply.integer(42);
  },
  verbatim: ({ reply }) => reply.verbatim("txt", "This is a verbatim\nstring"),
  true: ({ reply }) => reply.boolean(true),
  false: ({ reply }) => reply.boolean(false),
};

const ATTRIBUTE = Buffer.from("|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n");

export function replySample(context: LaterContext): void {
  const name = context.argv.latin1(2).toLowerCase();
  if (Object.hasOwn(SAMPLES, name)) SAMPLES[name](context);
  else context.reply.error(WRONG_TYPE_NAME);
}
