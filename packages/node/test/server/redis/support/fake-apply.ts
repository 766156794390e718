/** Applies submitted records as the state machine would, without a log or permission checks. */
import type { Keyspace } from "@ferrite/storage";
import { Computations } from "../../../../src/engine/commands/computations.ts";
import { MemoryQuotas } from "../../../../src/engine/commands/memory-quotas.ts";
import type { CommandTable } from "../../../../src/engine/commands/registry/table.ts";
import { SilentReply } from "../../../../src/engine/resp/reply.ts";
import { FEATURE_LEVEL_MAX } from "../../../../src/engine/feature-level.ts";
import { AtomicRequests } from "../../../../src/engine/state-machine/atomic-requests.ts";
import { ApplyContext } from "../../../../src/engine/state-machine/apply-context.ts";
import type { ApplyListener } from "../../../../src/engine/state-machine/apply-listener.ts";
import { BatchReader } from "../../../../src/engine/state-machine/batch.ts";
import { readCommandRecord } from "../../../../src/engine/state-machine/command-record.ts";
import { ImportTable } from "../../../../src/engine/state-machine/import-table.ts";
import { CommandsInApply } from "../../../../src/engine/state-machine/commands-in-apply.ts";
import { KeyChanges } from "../../../../src/engine/state-machine/key-changes.ts";
import { isTransaction } from "../../../../src/engine/state-machine/transaction-record.ts";
import { TransactionsInApply } from "../../../../src/engine/state-machine/transactions-in-apply.ts";
import type { WriteCheck } from "../../../../src/engine/state-machine/write-check.ts";
import type { WriteClient } from "../../../../src/engine/state-machine/write-client.ts";
import type { Scripts } from "../../../../src/engine/state-machine/scripts/scripts.ts";
import { scriptsOver } from "../../../engine/commands/own-scripts.ts";
import { Budget } from "../../../../src/engine/state-machine/budget/budget.ts";
import { defaultAgreedSettings } from "../../../../src/engine/commands/agreed-settings.ts";
import { SearchIndexes } from "../../../../src/engine/commands/search-indexes.ts";
import { sha1 } from "../../../../src/platform/os/sha1.ts";
import { RequestTimes } from "../../../../src/engine/state-machine/request-times.ts";
import { ShardState } from "../../../../src/engine/shards/shard-state.ts";

const LISTENER: ApplyListener = {
  batch: () => null,
  commandThrew: (name, error) => {
    throw new Error(`${name} threw`, { cause: error });
  },
  expired: () => undefined,
  usersChanged: () => undefined,
  membersChanged: () => undefined,
};

export class FakeApply {
  readonly changes: KeyChanges;
  readonly scripts: Scripts;
  readonly searchIndexes = new SearchIndexes(sha1);
  /** The feature level at which records run. */
  readonly members = { level: FEATURE_LEVEL_MAX };
  readonly #reader = new BatchReader();
  readonly #context: ApplyContext;
  readonly #commands: CommandsInApply;
  readonly #transactions: TransactionsInApply;

  constructor(table: CommandTable, keyspace: Keyspace) {
    const reader = this.#reader;
    this.changes = new KeyChanges(keyspace);
    this.changes.isCounting = true;
    keyspace.observer = this.changes;
    const { changes, searchIndexes } = this;
    this.scripts = scriptsOver(table, keyspace, { changes, searchIndexes });
    const shards = new ShardState();
    const settings = { current: defaultAgreedSettings(), quotas: new MemoryQuotas(keyspace) };
    const budget = new Budget({
      keyspace,
      settings,
      members: { level: FEATURE_LEVEL_MAX },
      ceilingBytes: () => Infinity,
    });
    this.#context = new ApplyContext(keyspace, new SilentReply(), {
      changes,
      scripts: this.scripts,
      shards,
      computations: new Computations(),
      requestTimes: new RequestTimes(),
      searchIndexes,
      budget,
      members: this.members,
    });
    const check = { refusal: () => null, prefixRefusal: () => null } as unknown as WriteCheck;
    const atomic = new AtomicRequests({ keyspace, changes, shards, members: this.members });
    const parts = { atomic, keyspace, table, check, shards, reader };
    const commands = (this.#commands = new CommandsInApply({
      ...parts,
      imports: new ImportTable(),
      listener: LISTENER,
      settings,
      budget,
      refusesWhenFull: false,
    }));
    this.#transactions = new TransactionsInApply({ ...parts, changes, commands });
  }

  run(record: Buffer, client: WriteClient, nowMs: number): void {
    const context = this.#context;
    const reader = this.#reader;
    context.reply = client.replyForWrite();
    context.nowMs = nowMs;
    reader.buffer = record;
    reader.recordStart = 0;
    reader.recordEnd = record.length;
    const start = context.takeMarks(record, 0, record.length);
    if (isTransaction(record, 0, record.length)) {
      this.#transactions.run(context, client);
      context.keyspace.database = 0;
      return;
    }
    if (!readCommandRecord(record, start, record.length, context.argv)) {
      throw new Error("only commands and transactions are submitted");
    }
    context.keyspace.database = context.database;
    this.#commands.run(context, client);
    context.keyspace.database = 0;
  }
}
