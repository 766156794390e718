/** Access control of a node that starts: nobody is honoured before it is known who the first users of the cluster are. */
import type { UsersChange, UserTable } from "@ferrite/acl";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import type {
  AccessState,
  UsersOutcome,
  UsersProposal,
} from "../../../engine/commands/views/access-state.ts";

/** The users of the replica, closed until `open` is called. */
export class BootGate implements AccessState {
  readonly #state: AccessState;
  #isOpen = false;

  constructor(state: AccessState) {
    this.#state = state;
  }

  open(): void {
    this.#isOpen = true;
  }

  users(): UserTable {
    return this.#state.users();
  }

  credentialsRefusal(): string | null {
    return this.#state.credentialsRefusal() ?? (this.#isOpen ? null : LOADING);
  }

  credentialsDelay(): Promise<void> | null {
    return this.#isOpen ? (this.#state.credentialsDelay?.() ?? null) : null;
  }

  propose(
    proposal: UsersProposal,
    actorId: number | null,
    done: (outcome: UsersOutcome) => void,
  ): void {
    this.#state.propose(proposal, actorId, done);
  }

  onUsersChanged(listener: (change: UsersChange | null, index: number) => void): () => void {
    return this.#state.onUsersChanged(listener);
  }
}
