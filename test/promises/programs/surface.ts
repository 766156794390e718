/**
 * Ferrite's public interface as data: names, and a few facts about each. It is collected in the same way from a
 * released version and from the current one.
 */
export type Facts = Readonly<Record<string, string | readonly string[]>>;

/** Facts by category ("command", "metric", ...) and then by name. */
export type Surface = Readonly<Record<string, Readonly<Record<string, Facts>>>>;

/**
 * Returns one message per incompatible change. New names and longer lists are allowed, and all other facts must be
 * unchanged.
 */
export function lossesSince(recorded: Surface, today: Surface): string[] {
  const losses: string[] = [];
  for (const [kind, entries] of Object.entries(recorded)) {
    for (const [name, facts] of Object.entries(entries)) {
      const found = today[kind]?.[name];
      if (found === undefined) losses.push(`the ${kind} "${name}" is gone`);
      else
        losses.push(...changedFacts(facts, found).map((text) => `the ${kind} "${name}" ${text}`));
    }
  }
  return losses;
}

function changedFacts(recorded: Facts, today: Facts): string[] {
  return Object.entries(recorded).flatMap(([fact, value]) => {
    const found = today[fact];
    if (typeof value === "string") {
      return found === value ? [] : [`has ${fact} "${String(found)}" and not "${value}"`];
    }
    return value
      .filter((each) => found === undefined || !found.includes(each))
      .map((each) => `has lost "${each}" of its ${fact}`);
  });
}
