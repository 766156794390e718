/** A private state in memory, on which a tool finds out whether a cluster would accept a write. */
import { createCommandTable } from "../../server/commands/all-commands.ts";
import { OverBudget } from "../../engine/commands/views/budget-view.ts";
import { FEATURE_LEVEL_MAX } from "../../engine/feature-level.ts";
import { Decoder, LOG_LIMITS } from "../../engine/resp/decoder.ts";
import { RespReply } from "../../engine/resp/encoder.ts";
import { ApplyContext } from "../../engine/state-machine/apply-context.ts";
import { emptyState } from "./loaded-state.ts";

const NO_MEMBERS = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] };

/** It has the default settings and the newest feature level. */
export class ScratchState {
  readonly #table = createCommandTable();
  readonly #decoder = new Decoder(LOG_LIMITS);
  readonly #reply = new RespReply();
  readonly #machine = emptyState("scratch", NO_MEMBERS);
  readonly #context: ApplyContext;

  constructor() {
    const { members, keyspace } = this.#machine;
    members.restore({ ...members.record(), level: FEATURE_LEVEL_MAX });
    this.#context = new ApplyContext(keyspace, this.#reply, this.#machine);
  }

  /** Runs one encoded write. Returns the text of its error, or null if it succeeds. */
  write(request: Buffer, nowMs: number): string | null {
    const context = this.#context;
    const { argv } = context;
    this.#decoder.decode(request, 0, request.length, argv);
    const command = this.#table.lookup(argv);
    if (command === null) return this.#table.refusal(argv);
    if (command.kind !== "write") return `ERR ${command.name} is not a write`;
    context.nowMs = nowMs;
    this.#machine.keyspace.makeRoom();
    try {
      this.#machine.budget.admit(command.cost, argv, nowMs);
      command.run(context);
    } catch (error) {
      if (!(error instanceof OverBudget)) throw error;
      this.#reply.error(error.replyText);
    }
    const reply = this.#reply.takePending().toString("latin1");
    return reply.startsWith("-") ? reply.slice(1).trimEnd() : null;
  }
}
