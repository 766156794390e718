/**
 * The seeded requests that a released build runs. They come in rounds. A round creates the sample keys, makes calls under one
 * condition, and then stores a description of all keys.
 */
import { hash } from "node:crypto";
import type {
  CommandArgument,
  CommandSpec,
} from "../../../../packages/node/src/engine/commands/command.ts";
import {
  LEVEL_0_1,
  LEVEL_0_2,
  LEVEL_0_3,
  LEVEL_0_4,
} from "../../../../packages/node/src/engine/feature-level.ts";
import { CommandGenerator, PROFILE_NAMES } from "../../../compat/command-generator.ts";
import { ScriptGenerator } from "../../../compat/lua-generator.ts";
import { Prng } from "../../../compat/prng.ts";
import { CHANGED_REQUESTS } from "./changed-requests.ts";
import {
  allowedCommands,
  DELETE_KEYS,
  DESCRIBE_KEYS,
  FIXED_PROGRAMS,
  libraryCall,
  READ_COUNTERS,
} from "./lua-programs.ts";
import { HASH_TAG, keysFor, SAMPLE_REQUESTS } from "./sample-keys.ts";
import {
  argumentsOf,
  FUNCTION_NAME,
  LIBRARY,
  RESULTS_KEY,
  SCRIPT,
  SCRIPT_WITH_FLAGS,
  type Call,
  type CallKind,
} from "./storing-script.ts";
import { COMMANDS, SCRIPT_COMMANDS, SyntaxRequests } from "./syntax-requests.ts";

/** What the workload needs to know about the released build. */
export interface Release {
  readonly level: number;
  /** Its commands and subcommands. */
  readonly commands: readonly Pick<CommandSpec, "name" | "arity">[];
  readonly categories: readonly string[];
  readonly luaFunctionNames: readonly string[];
}

type Settings = Readonly<Record<string, string>>;

export interface Round {
  /** Requests of the default user that precede the calls. Those for types that the release lacks fail. */
  readonly before: readonly (readonly string[])[];
  /** The settings that hold during the calls. */
  readonly settings: Settings;
  readonly user: string;
  readonly requests: readonly (readonly string[])[];
  /** Requests of the default user that follow the calls. */
  readonly after: readonly (readonly string[])[];
}

export interface NumberedCall extends Call {
  /** The kind of script, and the condition of its round. */
  readonly circumstances: string;
}

interface Condition {
  readonly user?: string;
  readonly settings?: Settings;
  /** Each script has one call. */
  readonly isSingle?: true;
  readonly kind?: CallKind;
}

const MAY_STORE = `(+@scripting +@transaction +select +hset +hdel ~${RESULTS_KEY})`;

/** The rules of the restricted users. */
function usersOf(level: number): Settings {
  return {
    "few-commands": "+@read -@hash +set +xgroup|create ~* &*",
    "few-keys": `+@all %R~${HASH_TAG}[a-l]* %W~${HASH_TAG}[h-s]* resetchannels &a`,
    reader: "+@all %R~* &*",
    writer: "+@all %W~* &*",
    ...(level >= LEVEL_0_2 && { "one-database": "+@all ~* &* db=0" }),
  };
}

/** The requests that must succeed before the first round. */
export function preparationOf({ level, categories }: Release): string[][] {
  const users = [
    ...Object.entries(usersOf(level)),
    ...categories.map((name) => [`only-${name}`, `+@${name} ~* &*`]),
  ];
  return [
    ["CONFIG", "SET", ...Object.entries(limitsOf(level, WORK_LIMIT_MS)).flat()],
    ["SCRIPT", "LOAD", SCRIPT],
    ["SCRIPT", "LOAD", SCRIPT_WITH_FLAGS],
    ["FUNCTION", "LOAD", LIBRARY],
    ...users.map(([name, rules]) =>
      ["ACL", "SETUSER", name, "on", "nopass"].concat(rules.split(" "), MAY_STORE),
    ),
  ];
}

/** Keeps requests with huge counts, and endless programs, short. */
const WORK_LIMIT_MS = 50;

function limitsOf(level: number, workMs: number): Settings {
  if (level === LEVEL_0_1) return { "lua-step-limit": String(workMs * 30_000) };
  const name = level === LEVEL_0_2 ? "busy-reply-threshold" : "request-work-limit";
  return { [name]: String(workMs), "request-memory-limit": "4mb" };
}

function conditionsOf(level: number): Condition[] {
  const smallEncodings = {
    "hash-max-listpack-entries": "2",
    "set-max-intset-entries": "2",
    "zset-max-listpack-entries": "2",
    "list-max-listpack-size": "2",
    "stream-node-max-entries": "2",
  };
  return [
    ...Object.keys(usersOf(level)).map((user) => ({ user })),
    { settings: smallEncodings },
    { settings: { maxmemory: "1" }, isSingle: true },
    { settings: limitsOf(level, 1), isSingle: true, kind: "repeat" },
    ...(level >= LEVEL_0_3 ? [{ settings: { maxdisk: "1gb", "debug-spill-bytes": "1" } }] : []),
  ];
}

/** The Redis versions that releases 0.2.0 and 0.3.0 could imitate. The first is their default. */
const IMITATED_VERSIONS = ["7.0.15", "7.2.0", "7.4.0", "8.0.0", "8.2.0", "8.4.0", "8.6.0"];

const CALL_KINDS: readonly CallKind[] = [
  ...Array<CallKind>(10).fill("redis.pcall"),
  ...Array<CallKind>(3).fill("redis.call"),
  "numbers",
  "numbers",
  "redis.acl_check_cmd",
];

const SCRIPT_FORMS: Readonly<Record<string, readonly string[]>> = {
  "a script": ["EVALSHA", hash("sha1", SCRIPT), "1", RESULTS_KEY],
  "a script with flags": ["EVALSHA", hash("sha1", SCRIPT_WITH_FLAGS), "1", RESULTS_KEY],
  "a function": ["FCALL", FUNCTION_NAME, "1", RESULTS_KEY],
};

/** These would remove the stored results, so only the first script calls them. */
const REMOVES_RESULTS = /^(flushall|flushdb|swapdb)$/i;

const CALLS_PER_SCRIPT_MAX = 8;

export class Workload {
  readonly rounds: Round[] = [];
  /** Indexed by the number under which the result is stored. */
  readonly calls: NumberedCall[] = [];
  readonly #random: Prng;
  readonly #release: Release;
  /** The settings for each Redis version that the release can imitate. */
  readonly #versions: readonly Settings[];

  constructor(release: Release, seed: number) {
    this.#random = new Prng(seed);
    this.#release = release;
    const imitates = release.level >= LEVEL_0_2 && release.level < LEVEL_0_4;
    this.#versions = imitates
      ? IMITATED_VERSIONS.map((version) => ({ "announce-redis-version": version }))
      : [{}];
    this.#addFirstRound();
    this.#addPrograms(FIXED_PROGRAMS);
    for (const settings of this.#versions)
      this.#addRound(CHANGED_REQUESTS, { kind: "redis.pcall", settings });
    this.#addArities();
    this.#addCategories();
    this.#addConditions();
    this.#addEveryCommand();
    this.#addProfiles();
    this.#addRandomPrograms();
  }

  #addFirstRound(): void {
    const commands = COMMANDS.filter(({ name }) => REMOVES_RESULTS.test(name));
    const calls = commands
      .flatMap((command) => this.#requestsOf(command, 30))
      .flatMap((words) => [["SET", RESULTS_KEY, "1"], words, ["DBSIZE"], ["DEL", RESULTS_KEY]])
      .map((words) => this.#call(words));
    const requests = [this.#script(calls, "a script", "")];
    this.rounds.push({ before: [], settings: {}, user: "default", requests, after: [] });
  }

  /** Calls every command of either build, with numbers of arguments around each build's arity. */
  #addArities(): void {
    const commands = [...this.#release.commands, ...COMMANDS, { name: "unknown", arity: 1 }];
    const lines = commands.flatMap((command) => [-1, 0, 1].map((more) => padded(command, more)));
    this.#addRound([[], ...[...new Set(lines)].map((line) => line.split(" "))]);
  }

  /** Stores which commands each ACL category allows. */
  #addCategories(): void {
    const program = allowedCommands(this.#release.commands.map((command) => padded(command, 0)));
    for (const category of this.#release.categories)
      this.#addRound([[program]], { user: `only-${category}`, kind: "lua" });
  }

  #addEveryCommand(): void {
    for (const command of SCRIPT_COMMANDS) {
      // A command with more arguments, or for more types of keys, has more combinations to try.
      const count = 3 * keysFor(command).length + 16 * countArguments(command.arguments);
      this.#addRound(this.#requestsOf(command, count));
    }
  }

  #addConditions(): void {
    for (const condition of conditionsOf(this.#release.level)) {
      const requests = SCRIPT_COMMANDS.flatMap((command) => this.#requestsOf(command, 2));
      const shuffled = requests
        .map((words) => ({ words, order: this.#random.next() }))
        .toSorted((a, b) => a.order - b.order)
        .map(({ words }) => words);
      for (let at = 0; at < shuffled.length; at += 100)
        this.#addRound(shuffled.slice(at, at + 100), condition);
    }
  }

  /** The generators of the comparison with Redis know each family's edge cases, and build up longer histories. */
  #addProfiles(): void {
    for (const profile of PROFILE_NAMES) {
      const generator = new CommandGenerator(this.#random, profile);
      this.#addRound(Array.from({ length: 400 }, () => generator.next()));
    }
  }

  #addRandomPrograms(): void {
    const generator = new ScriptGenerator(this.#random);
    this.#addPrograms(Array.from({ length: 300 }, () => generator.program()));
    this.#addPrograms(Array.from({ length: 300 }, () => generator.almostProgram()));
    const calls = this.#release.luaFunctionNames.flatMap((name) =>
      Array.from({ length: 30 }, () => [libraryCall(this.#random, name)]),
    );
    this.#addRound(calls, { kind: "lua" });
  }

  #addPrograms(programs: readonly string[]): void {
    this.#addRound(
      programs.map((program) => [program]),
      { kind: "lua", isSingle: true },
    );
  }

  #requestsOf(command: CommandSpec, count: number): string[][] {
    const generator = new SyntaxRequests(this.#random, command);
    return Array.from({ length: count }, () => generator.next());
  }

  #addRound(all: readonly string[][], condition: Condition = {}): void {
    const random = this.#random;
    const { user = "default", isSingle = false, kind } = condition;
    const settings = {
      ...(random.oneIn(2) ? {} : random.pick(this.#versions)),
      ...condition.settings,
    };
    const about = Object.entries({ user, ...settings })
      .map(([name, value]) => `, ${name} ${value}`)
      .join("");
    const left = all.filter(([name = ""]) => !REMOVES_RESULTS.test(name));
    const requests: (readonly string[])[] = [];
    while (left.length > 0) {
      const group = left.splice(0, isSingle ? 1 : 1 + random.below(CALLS_PER_SCRIPT_MAX));
      const calls = group.map((words) => this.#call(words, kind));
      const script = this.#script(calls, random.pick(Object.keys(SCRIPT_FORMS)), about);
      // Writes outside scripts store no reply, but the description of the keys shows their effects.
      const direct = group.filter((words) => random.oneIn(8) && isPlainWrite(words));
      requests.push(
        ...(random.oneIn(8) ? [["MULTI"], script, ...direct, ["EXEC"]] : [script, ...direct]),
      );
    }
    const checks = [DESCRIBE_KEYS, READ_COUNTERS].map((code): Call => ({
      kind: "lua",
      protocol: 2,
      words: [code],
    }));
    this.rounds.push({
      before: [["EVAL", DELETE_KEYS, "1", RESULTS_KEY], ...SAMPLE_REQUESTS],
      settings,
      user,
      requests,
      after: [this.#script(checks, "a script", about)],
    });
  }

  #call(words: readonly string[], kind: CallKind = this.#random.pick(CALL_KINDS)): Call {
    return { kind, protocol: this.#random.oneIn(3) ? 3 : 2, words };
  }

  #script(calls: readonly Call[], form: string, about: string): string[] {
    const words = calls.flatMap((call) => {
      const id = this.calls.push({ ...call, circumstances: `${form}${about}` }) - 1;
      return argumentsOf(id, call);
    });
    return [...SCRIPT_FORMS[form], ...words];
  }
}

/** The command with `more` arguments than its arity requires. */
function padded({ name, arity }: Release["commands"][number], more: number): string {
  const words = name.split("|");
  const count = Math.max(0, Math.abs(arity) + more - words.length);
  return [...words, ...Array<string>(count).fill("1")].join(" ");
}

function countArguments(syntax: readonly CommandArgument[]): number {
  return syntax.reduce(
    (sum, { arguments: inner }) => sum + (inner === undefined ? 1 : countArguments(inner)),
    0,
  );
}

const PLAIN_WRITES = new Set(
  SCRIPT_COMMANDS.filter(({ kind, flags }) => kind === "write" && !flags.includes("blocking")).map(
    ({ name }) => name,
  ),
);

function isPlainWrite([name = ""]: readonly string[]): boolean {
  return PLAIN_WRITES.has(name.toLowerCase());
}
