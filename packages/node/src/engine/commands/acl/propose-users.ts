/** Changes of users from the commands of this family. */
import type { UsersProposal } from "../views/access-state.ts";
import type { Reply } from "../../resp/reply.ts";
import type { LaterContext } from "../command.ts";
import { answerLater, type Answer } from "./answer-later.ts";
import { newCommandRefusal } from "./new-commands.ts";

/**
 * Proposes a change and answers when every node in contact has applied it, or with the error. `write` gets how many
 * users the change concerned.
 */
export function proposeUsers(
  context: LaterContext,
  proposal: UsersProposal,
  write: (reply: Reply, count: number) => void,
): void {
  proposeWith(context, proposal, { answer: answerLater(context), write });
}

/** The same for a client that waits already. */
export function proposeWith(
  { server, client }: Pick<LaterContext, "server" | "client">,
  proposal: UsersProposal,
  { answer, write }: { answer: Answer; write: (reply: Reply, count: number) => void },
): void {
  const { access, replica } = server;
  const level = (): number => replica.membership.featureLevel();
  const refusal = newCommandRefusal(proposal, access.catalogue, level);
  if (refusal !== null) {
    answer((reply) => reply.error(refusal));
    return;
  }
  access.propose(proposal, client, (outcome) => {
    answer((reply) => {
      if (outcome.ok) write(reply, outcome.count);
      else reply.error(outcome.errorText);
    });
  });
}
