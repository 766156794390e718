/** What PUBLISH and SPUBLISH do. */
import type { EdgeContext, WriteContext } from "../command.ts";

/**
 * Behind the answers of the writes before it, as every command that is no write: who is told finds what they have written. The
 * others' answers are waited for, and the connection goes on meanwhile. In a transaction the answer counts the receivers at this
 * node: the others get the message all the same.
 */
export function runPublish(context: EdgeContext, isShard: boolean): void {
  const { argv, reply, client, server } = context;
  const { pubsub } = server;
  const sizeBytes = argv.length(1) + argv.length(2);
  if (sizeBytes > pubsub.publicationBytesMax) {
    const text = `ERR a message and its channel may have ${pubsub.publicationBytesMax} bytes (peer-frame-bytes-max)`;
    return reply.error(text);
  }
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  // First: who listens itself gets the message before the answer.
  const here = pubsub.deliver(publication);
  if (context.answersNow) {
    pubsub.relay(publication, null, () => undefined);
    return reply.integer(here);
  }
  const answer = context.answerLater(sizeBytes);
  pubsub.relay(publication, client.lastWriteIndex, (elsewhere) => {
    answer((later) => later.integer(here + elsewhere));
  });
}

/**
 * The node that has the client of the script sends the message. The answer has to be the same on all nodes: it counts who listened there
 * when the script went on its way.
 */
export function publishInScript(context: WriteContext, isShard: boolean): void {
  const { argv, reply, audience, outlet } = context;
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  outlet?.published(publication);
  reply.integer(audience?.receivers(publication) ?? 0);
}
