/**
 * FERRITE.IMPORT, with which `ferrite import` replays the writes of another server exactly once and without expiring
 * their keys. The writes among its subcommands run in state-machine/imports-in-apply.ts.
 */
import { LEVEL_0_4, LEVEL_0_5 } from "../feature-level.ts";
import { Argv } from "../resp/argv.ts";
import { parseSmallInteger } from "./arguments/integer.ts";
import { container, keyAt, read, stateless, write } from "./builders.ts";
import type {
  CommandFacts,
  ContainerCommand,
  ReadCommand,
  WriteCommand,
  WriteContext,
} from "./command.ts";
import { scan } from "./generic/scan-commands.ts";
import { basicCost, addScan } from "./costs.ts";
import { replyHelp } from "./registry/help.ts";
import type { CommandTable } from "./registry/table.ts";

/** A time before every expiry time. At this time no key and no hash field has expired. */
export const BEFORE_EXPIRY_MS = 1;
/** The commands of APPLY follow its ID, lane and sequence number. */
const FIRST_COMMAND = 5;

const IMPORT = { group: "ferrite", since: "0.4.0", needsLevel: LEVEL_0_4 } as const;
const SHARED = {
  flags: ["write", "noscript"],
  // Apply handles the command itself, unless it is part of a transaction.
  run: ({ reply }: WriteContext): void =>
    reply.error("ERR FERRITE.IMPORT is not allowed in a transaction"),
} as const;

const begin: WriteCommand = write("ferrite.import|begin", IMPORT, {
  cost: basicCost,
  ...SHARED,
  summary:
    "Begins an import, during which the keys that it writes are hidden when they expire, but not removed",
  flags: ["admin", "noscript"],
  syntax: "id",
});

const UNDO = { ...IMPORT, since: "0.5.0", needsLevel: LEVEL_0_5 } as const;

const undo: WriteCommand = write("ferrite.import|undo", UNDO, {
  cost: basicCost,
  ...SHARED,
  summary: "Begins an import that brings back earlier values, and records that in the audit log",
  categories: ["dangerous"],
  syntax: "id",
});

/** `changes` is the number of key changes that the shard had made when the importer saw the key. */
export const importCondition: WriteCommand = write("ferrite.import|if", UNDO, {
  cost: basicCost,
  ...SHARED,
  summary: "Within `APPLY`, skips the next command if a key may have changed",
  keySpecs: [keyAt(2, "RO")],
  syntax: "key shard:integer changes:integer exists:integer",
});

const apply: WriteCommand = write("ferrite.import|apply", IMPORT, {
  cost: basicCost,
  ...SHARED,
  summary: "Runs the writes of another server at most once, and either all of them or none",
  complexity: "Depends on the commands",
  arity: -FIRST_COMMAND,
  categories: ["dangerous"],
  flags: ["write", "denyoom", "noscript"],
  syntax: "id lane:integer sequence:integer <command: count:integer word...>...",
});

const end: WriteCommand = write("ferrite.import|end", IMPORT, {
  cost: basicCost,
  ...SHARED,
  summary: "Ends an import, and returns the number of keys that were evicted during it",
  syntax: "id",
});

const scanAll: ReadCommand = read("ferrite.import|scan", IMPORT, {
  summary: "Iterates over keys like SCAN, including the expired keys that are not yet removed",
  complexity: scan.complexity,
  flags: ["readonly", "noscript"],
  authorizedAs: "scan",
  arguments: scan.arguments,
  tips: ["nondeterministic_output"],
  cost: (estimate) => addScan(estimate, estimate.keyspace.size, 3),
  run(context) {
    const { argv: given, reply, keyspace, searchIndexes, slots, user } = context;
    const argv = new Argv();
    argv.reset(given.buffer);
    for (let index = 1; index < given.count; index++) {
      argv.push(given.starts[index], given.ends[index]);
    }
    const random = (): number => context.random();
    const time = { nowMs: BEFORE_EXPIRY_MS, nowMicroseconds: () => context.nowMicroseconds() };
    scan.run({ argv, reply, keyspace, searchIndexes, slots, user, random, ...time });
  },
});

export const ferriteImport: ContainerCommand = container("ferrite.import", IMPORT, {
  summary: "A container for the commands that `ferrite import` and `ferrite undo` use",
  subcommands: [
    apply,
    begin,
    end,
    stateless("ferrite.import|help", IMPORT, {
      summary: "Returns help text for the subcommands",
      flags: ["loading", "stale"],
      run: (context) =>
        replyHelp(context, "FERRITE.IMPORT", [
          "APPLY <id> <lane> <sequence> [<count> <word> ...] ...",
          "    Run the writes of another server at most once.",
          "BEGIN <id>",
          "    Begin an import, during which its expired keys are not removed.",
          "END <id>",
          "    End an import.",
          "IF <key> <shard> <changes> <exists>",
          "    Within APPLY, skip the next command if the key may have changed.",
          "SCAN <cursor> [COUNT <count>]",
          "    Iterate over keys, including expired ones.",
          "UNDO <id>",
          "    Like BEGIN, for an import that brings back earlier values.",
        ]),
    }),
    importCondition,
    scanAll,
    undo,
  ],
});

/** Whether the command is a subcommand of FERRITE.IMPORT. The group is tested first, because that is faster. */
export function isImportCommand({ group, name }: CommandFacts): boolean {
  return group === "ferrite" && name.startsWith("ferrite.import|");
}

/**
 * Puts each command of the APPLY request into `command` in turn, and calls `visit` with its number. Returns false if a
 * word count is invalid.
 */
export function forEachImported(
  request: Argv,
  command: Argv,
  visit: (at: number) => void,
): boolean {
  const { buffer, starts, ends } = request;
  for (let index = FIRST_COMMAND, at = 0; index < request.count; at++) {
    const count = parseSmallInteger(buffer, starts[index], ends[index]);
    if (!(count > 0 && ++index + count <= request.count)) return false;
    command.reset(buffer);
    for (const next = index + count; index < next; index++)
      command.push(starts[index], ends[index]);
    visit(at);
  }
  return true;
}

/** The number of commands that a request stands for. It is 1, except for an APPLY with several. */
export function commandCountOf(command: CommandFacts, request: Argv): number {
  if (command.group !== "ferrite" || command.name !== apply.name) return 1;
  let count = 0;
  forEachImported(request, new Argv(), () => count++);
  return Math.max(count, 1);
}

/** The reply of APPLY lists at most this many failed commands, with this much of each error. */
const FAILURES_MAX = 100;
const FAILURE_TEXT_MAX = 200;

/** Collects the commands of an APPLY request that have failed. */
export class ImportFailures {
  readonly #failures: [at: number, text: string][] = [];

  add(at: number, text: string): void {
    if (this.#failures.length === FAILURES_MAX) return;
    this.#failures.push([at, text.slice(0, FAILURE_TEXT_MAX)]);
  }

  /** The error reply, which holds the failures as JSON, or null if there is none. */
  get errorText(): string | null {
    return this.#failures.length === 0 ? null : `REFUSED ${JSON.stringify(this.#failures)}`;
  }
}

/** `rename-command` belongs to one node, so that node refuses the imported commands that it has renamed or disabled. */
export function renamedImportRefusal(table: CommandTable, request: Argv): string | null {
  if (table.own === table) return null;
  const failures = new ImportFailures();
  const command = new Argv();
  forEachImported(request, command, (at) => {
    if (table.resolve(command) === table.own.resolve(command)) return;
    failures.add(at, "ERR this node has renamed or disabled the command");
  });
  return failures.errorText;
}
