/** Runs requests against an in-process keyspace and returns their raw replies. */
import { NO_VERSION_MARK, olderRedisOf } from "../../../src/engine/replay/older-redis.ts";
import { Keyspace } from "@ferrite/storage";
import { createUserTable, type UserTable } from "@ferrite/acl";
import { defaultAgreedSettings } from "../../../src/engine/commands/agreed-settings.ts";
import { commandCatalogue } from "../../../src/engine/commands/registry/catalogue.ts";
import { Computations } from "../../../src/engine/commands/computations.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type {
  WriteContext,
  ReadCommand,
  WriteCommand,
} from "../../../src/engine/commands/command.ts";
import type { ElementSearchView } from "../../../src/engine/commands/views/element-search-view.ts";
import type { CommandTable } from "../../../src/engine/commands/registry/table.ts";
import { FEATURE_LEVEL_MAX, LEVEL_0_2 } from "../../../src/engine/feature-level.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { Decoder } from "../../../src/engine/resp/decoder.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { KeyChanges } from "../../../src/engine/state-machine/key-changes.ts";
import type { Scripts } from "../../../src/engine/state-machine/scripts/scripts.ts";
import { spillChanged } from "../../../src/engine/state-machine/spills.ts";
import { CheckedSegments, SPILLS_ALL } from "./spill-all.ts";
import { scriptsOver } from "./own-scripts.ts";
import { Budget } from "../../../src/engine/state-machine/budget/budget.ts";
import { OverBudget } from "../../../src/engine/commands/views/budget-view.ts";
import { AWAITED_VALUES } from "../../../src/engine/commands/views/cold-keys.ts";
import { SearchIndexes } from "../../../src/engine/commands/search-indexes.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";
import type {
  DocumentSearchView,
  SearchReader,
} from "../../../src/engine/commands/views/document-search-view.ts";

export interface EvaluatorOptions {
  readonly nowMs: () => number;
  readonly random?: () => number;
}

/** Takes a getter, because the evaluator's keyspace can be replaced. */
function placeOf(keyspace: () => Keyspace): Keyspace {
  return new Proxy(keyspace(), {
    get(_, name: keyof Keyspace) {
      const member: unknown = keyspace()[name];
      return typeof member === "function" ? member.bind(keyspace()) : member;
    },
  });
}

export class Evaluator {
  readonly table: CommandTable = createCommandTable();
  readonly segments: CheckedSegments = new CheckedSegments();
  keyspace: Keyspace = new Keyspace({ hashSeed: 0x5eed, coldValues: this.segments });
  readonly reply = new RespReply();
  readonly computations = new Computations();
  readonly searchIndexes = new SearchIndexes(sha1);
  /** The key prefixes for which a write most recently checked access. */
  askedPrefixes: readonly string[] = [];
  changeNumber = 0;
  readonly lookups = { hits: 0, misses: 0 };
  readonly users: UserTable = createUserTable(commandCatalogue(this.table));
  /** Reports key changes to its listener. */
  readonly changes: KeyChanges = new KeyChanges(placeOf(() => this.keyspace));

  /** The nearest-neighbour index for large vector sets. */
  elements: ElementSearchView | undefined = undefined;
  documents: DocumentSearchView | undefined = undefined;
  reader: SearchReader = { searchableKeys: () => null };

  #scripts: Scripts | null = null;
  featureLevel = FEATURE_LEVEL_MAX;
  /** The cluster-wide settings. */
  readonly settings = { current: defaultAgreedSettings() };
  ceilingBytes = Infinity;
  /** The budget of the last request. */
  budget!: Budget;
  /** The user that runs the commands of scripts. */
  userId = 0;
  readonly argv: Argv = new Argv();
  readonly #decoder = new Decoder();
  readonly #options: EvaluatorOptions;

  constructor(options: EvaluatorOptions) {
    this.#options = options;
    this.keyspace.observer = this.changes;
  }

  /** Forgets all keys and indexes. */
  clear(): void {
    this.keyspace.clear();
    this.searchIndexes.clear();
  }

  /** Runs one encoded request and returns its raw reply. */
  run(request: Buffer, protocol: 2 | 3 = 2): Buffer {
    const argv = this.argv;
    const reply = this.reply;
    reply.protocol = protocol;
    const end = this.#decoder.decode(request, 0, request.length, argv);
    if (end !== request.length) throw new Error("the bytes are not one request");
    const command = this.table.lookup(argv);
    if (command === null) reply.error(this.table.refusal(argv));
    else if (command.kind === "edge") {
      const server = {
        access: { users: () => this.users },
        replica: { scripts: this.scripts },
      };
      command.run({ argv, reply, server } as never);
    } else if (command.kind === "transaction")
      throw new Error("transactions belong to connections");
    else if (SPILLS_ALL) this.#runAndSpill(command, request);
    else this.#runMetered(command);
    return reply.takePending();
  }

  #runAndSpill(command: ReadCommand | WriteCommand, request: Buffer): void {
    const { keyspace, changes } = this;
    const { database } = keyspace;
    changes.changedKeys = [];
    this.#runMetered(command);
    this.segments.endRequest(request);
    spillChanged(keyspace, changes.changedKeys, 1);
    keyspace.cold.segments.seal();
    keyspace.database = database;
  }

  #runMetered(command: ReadCommand | WriteCommand): void {
    const { keyspace, settings } = this;
    this.budget = new Budget({
      keyspace,
      settings,
      members: { level: this.featureLevel },
      ceilingBytes: () => this.ceilingBytes,
    });
    const budget = this.featureLevel >= LEVEL_0_2 ? this.budget : undefined;
    const context = { ...this.context(), budget };
    try {
      budget?.admit(command.cost, this.argv, context.nowMs);
      command.run(context);
    } catch (error) {
      if (error === AWAITED_VALUES) return void this.reply.takePending();
      if (!(error instanceof OverBudget)) throw error;
      this.reply.error(error.replyText);
    }
  }

  get scripts(): Scripts {
    return (this.#scripts ??= scriptsOver(this.table, this.keyspace, this));
  }

  context(): WriteContext {
    const { buffer, starts, ends } = this.argv;
    return {
      changed: (index, kind, event) =>
        this.changes.changed(buffer, starts[index], ends[index], kind, event),
      happened: (index, kind, event) =>
        this.changes.happened(buffer, starts[index], ends[index], kind, event),
      allWillChange: () => undefined,
      allChanged: (database) => this.changes.allChanged(database),
      exchanged: (first, second) => this.changes.exchanged(first, second),
      argv: this.argv,
      reply: this.reply,
      keyspace: this.keyspace,
      nowMs: this.#options.nowMs(),
      nowMicroseconds: () => Math.floor(this.#options.nowMs()) * 1000,
      random: this.#options.random ?? (() => 0.5),
      lookups: this.lookups,
      lacksMemory: false,
      userId: this.userId,
      scripts: this.scripts,
      outlet: null,
      unnamedKeys: {
        writable: () => null,
        mayRun: () => true,
        admitSlots: () => true,
        refusal: (prefixes) => {
          this.askedPrefixes = prefixes;
          return null;
        },
        changed: (key, kind, event) => this.changes.changed(key, 0, key.length, kind, event),
      },
      computations: this.computations,
      searchIndexes: this.searchIndexes,
      changeNumber: ++this.changeNumber,
      featureLevel: this.featureLevel,
      olderRedis: olderRedisOf(this.featureLevel, NO_VERSION_MARK),
      elements: this.elements,
      documents: this.documents,
      reader: this.reader,
      searchDialect: this.settings.current.searchDialect,
    };
  }
}
