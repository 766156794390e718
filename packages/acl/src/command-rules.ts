/**
 * The `+` and `-` rules of one selector: a base (`+@all` or `-@all`) and the rules after it, in order. Categories are not expanded, so
 * that they also cover the commands of later releases.
 *
 * A rule is dropped as soon as it is certain to have no effect:
 *   - `+@all` and `-@all` override everything before them;
 *   - a command rule overrides earlier ones for it and its sub-commands, and a category rule overrides earlier
 *     ones for that category and for single commands in it;
 *   - a rule about a command that changes nothing is not kept;
 *   - `-...` before anything was granted, and `+...` before anything was taken away, is not kept.
 * A rule that is redundant only because two categories overlap is kept, because a future command may make it matter.
 */
import type { CommandEntry, CatalogueIndex, CommandMask } from "./catalogue.ts";

export type CommandRule =
  | { readonly kind: "category"; readonly isAllowed: boolean; readonly category: string }
  | { readonly kind: "command"; readonly isAllowed: boolean; readonly entry: CommandEntry }
  | { readonly kind: "firstArgument"; readonly entry: CommandEntry; readonly argument: string };

export class CommandRules {
  readonly #index: CatalogueIndex;
  allowsByDefault = false;
  rules: readonly CommandRule[] = [];

  /** Disables simplification, so that restored state does not depend on this release's catalogue. */
  readonly #isVerbatim: boolean;

  constructor(index: CatalogueIndex, isVerbatim: boolean) {
    this.#index = index;
    this.#isVerbatim = isVerbatim;
  }

  clone(): CommandRules {
    const copy = new CommandRules(this.#index, false);
    copy.allowsByDefault = this.allowsByDefault;
    copy.rules = this.rules;
    return copy;
  }

  /** `+@all` and `-@all`. */
  setAll(isAllowed: boolean): void {
    this.allowsByDefault = isAllowed;
    this.rules = [];
  }

  /** `+@category` and `-@category`, which must exist. */
  setCategory(category: string, isAllowed: boolean): void {
    const rule: CommandRule = { kind: "category", isAllowed, category };
    if (this.#append(rule)) return;
    const ids = this.#index.idsOfCategory(category, isAllowed);
    const kept = this.rules.filter((earlier) => {
      if (earlier.kind === "category") return earlier.category !== category;
      // Denying a category does not deny AUTH and the like, so a denial by name must stay.
      if (isExplicitDenialOfNoAuth(earlier) && !isAllowed) return true;
      return !this.#speaksOnlyOf(earlier, ids);
    });
    this.#keep([...kept, rule]);
  }

  /** `+command`, `-command`, and the same with `|sub`. */
  setCommand(entry: CommandEntry, isAllowed: boolean): void {
    const rule: CommandRule = { kind: "command", isAllowed, entry };
    if (this.#append(rule)) return;
    const ids = this.#index.idsOf(entry);
    const kept = this.rules.filter(
      (earlier) => earlier.kind === "category" || !this.#speaksOnlyOf(earlier, ids),
    );
    const changesNothing = [...ids].every((id) => this.#allows(kept, id) === isAllowed);
    const isVoid = changesNothing && !isExplicitDenialOfNoAuth(rule);
    this.#keep(isVoid ? kept : [...kept, rule]);
  }

  /** `+command|argument`, for a command without sub-commands. It has no effect if the whole command is allowed. */
  addFirstArgument(entry: CommandEntry, argument: string): void {
    const rule: CommandRule = { kind: "firstArgument", entry, argument };
    if (this.#append(rule)) return;
    if (this.#allows(this.rules, entry.id)) return;
    const folded = argument.toLowerCase();
    const isThere = this.rules.some(
      (earlier) =>
        earlier.kind === "firstArgument" &&
        earlier.entry.id === entry.id &&
        earlier.argument.toLowerCase() === folded,
    );
    if (!isThere) this.rules = [...this.rules, rule];
  }

  /** Simplifies to a fixed point, because dropping one rule can make another redundant. The printed rules then parse to themselves. */
  settle(): void {
    if (this.#isVerbatim) return;
    for (let before = -1; before !== this.rules.length;) {
      before = this.rules.length;
      const again = new CommandRules(this.#index, false);
      again.setAll(this.allowsByDefault);
      for (const rule of this.rules) again.#set(rule);
      this.rules = again.rules;
    }
  }

  /** Whether the rules allow the command whatever its arguments are. */
  allows(id: number): boolean {
    return this.#allows(this.rules, id);
  }

  /** All commands that the rules allow whatever their arguments are. */
  mask(): CommandMask {
    const mask = new Uint32Array((this.#index.catalogue.size + 31) >>> 5);
    if (this.allowsByDefault) mask.set(this.#index.maskOf(this.#index.all));
    for (const rule of this.rules) {
      if (rule.kind === "firstArgument") continue;
      const ids =
        rule.kind === "category"
          ? this.#index.idsOfCategory(rule.category, rule.isAllowed)
          : this.#index.idsOf(rule.entry);
      const changed = this.#index.maskOf(ids);
      for (let word = 0; word < mask.length; word++) {
        if (rule.isAllowed) mask[word] |= changed[word];
        else mask[word] &= ~changed[word];
      }
    }
    return mask;
  }

  /** Whether the command is denied by name, which is the only way to deny AUTH, HELLO, QUIT and RESET. */
  deniesByName(id: number): boolean {
    for (const rule of this.rules.toReversed()) {
      if (!this.#covers(rule, id)) continue;
      if (rule.kind === "command") return !rule.isAllowed;
      if (rule.kind === "category" && rule.isAllowed) return false;
    }
    return false;
  }

  /** The last rule that covers the command, or undefined if the base decides. */
  decidingRule(id: number): CommandRule | undefined {
    return this.rules.findLast((rule) => this.#covers(rule, id));
  }

  /** As ACL LIST and GETUSER print them. */
  tokens(): readonly string[] {
    return [this.allowsByDefault ? "+@all" : "-@all", ...this.rules.map(ruleToken)];
  }

  #set(rule: CommandRule): void {
    if (rule.kind === "category") this.setCategory(rule.category, rule.isAllowed);
    else if (rule.kind === "command") this.setCommand(rule.entry, rule.isAllowed);
    else this.addFirstArgument(rule.entry, rule.argument);
  }

  #append(rule: CommandRule): boolean {
    if (this.#isVerbatim) this.rules = [...this.rules, rule];
    return this.#isVerbatim;
  }

  /** Whether a command rule affects only these IDs. */
  #speaksOnlyOf(
    rule: Exclude<CommandRule, { kind: "category" }>,
    ids: ReadonlySet<number>,
  ): boolean {
    if (rule.kind === "firstArgument") return ids.has(rule.entry.id);
    return this.#index.idsOf(rule.entry).isSubsetOf(ids);
  }

  #allows(rules: readonly CommandRule[], id: number): boolean {
    for (let index = rules.length - 1; index >= 0; index--) {
      const rule = rules[index];
      if (rule.kind !== "firstArgument" && this.#covers(rule, id)) return rule.isAllowed;
    }
    return this.allowsByDefault && this.#index.all.has(id);
  }

  #covers(rule: CommandRule, id: number): boolean {
    if (rule.kind === "firstArgument") return false;
    if (rule.kind === "category") {
      return this.#index.idsOfCategory(rule.category, rule.isAllowed).has(id);
    }
    return this.#index.idsOf(rule.entry).has(id);
  }

  /** Stores the rules, except for leading ones that only repeat the base. */
  #keep(rules: readonly CommandRule[]): void {
    let hasOpposite = false;
    this.rules = rules.filter((rule) => {
      if (rule.kind === "firstArgument") return true;
      if (rule.isAllowed !== this.allowsByDefault) hasOpposite = true;
      return hasOpposite || isExplicitDenialOfNoAuth(rule) || this.#grantsWithheld(rule);
    });
  }

  /** Whether the rule grants by name a command that `+@all` leaves out: a new command under `acl-new-commands deny`. */
  #grantsWithheld(rule: CommandRule): boolean {
    if (rule.kind !== "command" || !rule.isAllowed) return false;
    return !this.#index.idsOf(rule.entry).isDisjointFrom(this.#index.withheld);
  }
}

/** The rule as it is written. */
export function ruleToken(rule: CommandRule): string {
  if (rule.kind === "firstArgument") return `+${rule.entry.name}|${rule.argument}`;
  const sign = rule.isAllowed ? "+" : "-";
  return rule.kind === "category" ? `${sign}@${rule.category}` : `${sign}${rule.entry.name}`;
}

function isExplicitDenialOfNoAuth(rule: CommandRule): boolean {
  return rule.kind === "command" && !rule.isAllowed && rule.entry.isNoAuth;
}
