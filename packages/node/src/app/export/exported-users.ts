/**
 * Writes the users as an ACL file for Redis or Valkey. Commands are listed one by one, because a category has other members
 * there, and a rule with an unknown name keeps the server from starting.
 */
import {
  createUserTable,
  Verdict,
  type SelectorDescription,
  type User,
  type UserTable,
  type UserTableRecord,
} from "@ferrite/acl";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import type { CommandSpec } from "../../engine/commands/command.ts";
import { commandCatalogue } from "../../engine/commands/registry/catalogue.ts";
import {
  canRead,
  OLDEST_SERVERS,
  type FormReaders,
  type RdbTarget,
} from "../../engine/rdb/file-writer.ts";
import { hasFullPermissions } from "../../security/authorization/full-permissions.ts";
import { newAccessRequest } from "../../security/authorization/request-filler.ts";

/** A server may lack the modules that have these commands. */
const ABSENT_GROUPS: ReadonlySet<string> = new Set(["ferrite", "json", "search", "probabilistic"]);
/** The commands whose `since` does not tell which servers have them. */
const COMMAND_READERS: Readonly<Record<string, FormReaders>> = {
  "client|capa": { valkey: 800 },
  "script|show": { valkey: 800 },
  "cluster|migrateslots": { valkey: 900 },
  delifeq: { valkey: 900 },
  hgetdel: { redis: 800, valkey: 901 },
  msetex: { redis: 804, valkey: 901 },
};
const DATABASE_RULE_READERS: FormReaders = { valkey: 901 };
/** In a selector, Redis would parse a pattern with these characters as another one. */
const MISREAD_IN_SELECTOR = /["']|\)$/u;

export interface ExportedUsers {
  readonly file: Buffer;
  /** What the file lacks, as the name of a user in bytes and a sentence. */
  readonly notes: readonly (readonly [user: Buffer, text: string])[];
}

/** The target must be Redis 7.0 or later, or Valkey. */
export function exportUsers(record: UserTableRecord, target: RdbTarget): ExportedUsers {
  const writer = new UserWriter(record, target);
  const lines = writer.users.map((user) => `${writer.line(user)}\n`);
  return { file: Buffer.from(lines.join(""), "latin1"), notes: writer.notes };
}

class UserWriter {
  readonly users: readonly User[];
  readonly notes: (readonly [Buffer, string])[] = [];
  readonly #table = createCommandTable();
  readonly #catalogue = commandCatalogue(this.#table);
  readonly #commands = this.#table.commands.flatMap((spec): CommandSpec[] =>
    spec.kind === "container" ? [...spec.subcommands] : [spec],
  );
  /** Its default user is overwritten to evaluate one selector at a time. */
  readonly #scratch: UserTable = createUserTable(this.#catalogue);
  readonly #target: RdbTarget;

  constructor(record: UserTableRecord, target: RdbTarget) {
    this.#target = target;
    this.#scratch.restore(record);
    this.users = this.#scratch.all();
  }

  line(user: User): string {
    const note = (text: string): void =>
      void this.notes.push([Buffer.from(user.name, "latin1"), text]);
    const dropped = new Set<string>();
    const rules = this.#mayDoAll(user)
      ? ["~* &* +@all"]
      : user.selectors().map((selector, at) => {
          const words = this.#selectorWords(selector, at > 0, dropped).join(" ");
          return at === 0 ? words : `(${words})`;
        });
    const restrictions = this.#lostRestrictions(user);
    if (user.passwords.length > 0) note("set its password again");
    if (user.isEnabled && restrictions.length > 0)
      note(`it is off, because the server cannot enforce ${restrictions.join(", ")}`);
    if (dropped.size > 0) note(`it has lost ${[...dropped].join(", ")}`);
    const isOn = user.isEnabled && restrictions.length === 0;
    return [
      "user",
      user.name,
      isOn ? "on" : "off",
      user.hasNoPassword ? "nopass" : "resetpass",
      ...rules,
    ].join(" ");
  }

  /** New commands that `acl-new-commands deny` still withholds must stay denied, so they rule out `+@all`. */
  #mayDoAll(user: User): boolean {
    return (
      user.isUnrestricted || (hasFullPermissions(user) && this.#scratch.newCommands().length === 0)
    );
  }

  #lostRestrictions(user: User): readonly string[] {
    const hasDatabases =
      !this.#mayDoAll(user) && user.selectors().some(({ databases }) => databases !== undefined);
    const denied = this.#catalogue.commands.filter(
      ({ id, isNoAuth }) => isNoAuth && !user.mayRun(id),
    );
    return [
      ...(user.expiresAtMs > 0 ? ["expire-at"] : []),
      ...(user.clientsMax > 0 ? ["max-clients"] : []),
      ...(user.operationsPerSecondMax > 0 ? ["ops-per-sec"] : []),
      ...(user.workMsMax > 0 ? ["work-limit"] : []),
      ...(user.workMsPerSecondMax > 0 ? ["work-per-sec"] : []),
      ...(hasDatabases && !canRead(this.#target, DATABASE_RULE_READERS) ? ["db="] : []),
      ...denied.map(({ name }) => `-${name}`),
    ];
  }

  #selectorWords(
    { commands, keys, channels, databases }: SelectorDescription,
    isNested: boolean,
    dropped: Set<string>,
  ): readonly string[] {
    const words = [
      ...keys.split(" "),
      "resetchannels",
      ...channels.split(" "),
      canRead(this.#target, DATABASE_RULE_READERS) ? (databases ?? "") : "",
      "-@all",
      ...this.#commandRules(commands.split(" "), dropped),
    ];
    const isMisread = (word: string): boolean => isNested && MISREAD_IN_SELECTOR.test(word);
    if (words.some(isMisread))
      dropped.add("the rules with quotes or a final parenthesis in its selectors");
    return words.filter((word) => word !== "" && !isMisread(word));
  }

  #commandRules(rules: readonly string[], dropped: Set<string>): readonly string[] {
    const outcome = this.#scratch.setUser("default", ["reset", ...rules], 0);
    if (!outcome.ok) throw new Error(`invariant: stored rules are refused: ${outcome.errorText}`);
    const granted = this.#commands.flatMap((command) => {
      const { name } = command;
      // Such a command follows the rules of another one, which only Ferrite has.
      if (command.authorizedAs !== undefined) return [];
      const own = this.#allows(name)
        ? [`+${name}`]
        : rules.filter(
            (rule) =>
              rule.startsWith(`+${name}|`) && this.#allows(name, rule.slice(name.length + 2)),
          );
      if (own.length === 0 || canRead(this.#target, readersOf(command))) return own;
      dropped.add(ABSENT_GROUPS.has(command.group) ? name.replace(/\..*/u, ".*") : name);
      return [];
    });
    // Only the rule for the whole command grants COMMAND without a subcommand.
    const whole = this.#catalogue.find("command")!;
    return [whole, ...whole.subcommands].every(({ name }) => this.#allows(name))
      ? [...granted, "+command"]
      : granted;
  }

  #allows(name: string, firstArgument = ""): boolean {
    const request = newAccessRequest();
    request.commandId = this.#catalogue.find(name)!.id;
    request.buffer = Buffer.from(name + firstArgument, "latin1");
    request.firstArgumentStart = firstArgument === "" ? 0 : name.length;
    request.firstArgumentEnd = firstArgument === "" ? 0 : request.buffer.length;
    return this.#scratch.get("default")!.check(request) === Verdict.Allowed;
  }
}

function readersOf({ name, group, since }: CommandSpec): FormReaders {
  if (ABSENT_GROUPS.has(group)) return {};
  if (name in COMMAND_READERS) return COMMAND_READERS[name];
  const [major, minor] = since.split(".").map(Number);
  const redis = major * 100 + minor;
  if (redis <= OLDEST_SERVERS.valkey) return { ...OLDEST_SERVERS, redis };
  return group === "hash" ? { redis, valkey: 900 } : { redis };
}
