/**
 * A selector may arrive as one argument or split at its spaces. As in Redis 7, the arguments from one that starts with "(" to one that
 * ends with ")" are merged into one rule.
 */

export type MergedRules =
  | { readonly ok: true; readonly rules: readonly string[] }
  /** `unmatched` is the argument that opens an unclosed selector. */
  | { readonly ok: false; readonly unmatched: string };

export function mergeSelectorArguments(rules: readonly string[]): MergedRules {
  const merged: string[] = [];
  let open: string[] | null = null;
  let opener = "";
  for (const rule of rules) {
    // Redis reports the last opening argument.
    if (rule.startsWith("(") && !rule.endsWith(")")) opener = rule;
    if (open !== null) {
      open.push(rule);
      if (!rule.endsWith(")")) continue;
      merged.push(open.join(" "));
      open = null;
    } else if (rule.startsWith("(") && !rule.endsWith(")")) {
      open = [rule];
    } else {
      merged.push(rule);
    }
  }
  return open === null ? { ok: true, rules: merged } : { ok: false, unmatched: opener };
}

export function isSelectorRule(rule: string): boolean {
  return rule.startsWith("(") && rule.endsWith(")") && rule.length > 1;
}
