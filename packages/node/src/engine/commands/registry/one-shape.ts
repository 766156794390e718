/**
 * Gives all commands the same V8 hidden class. Declarations have only the fields that they need, so their shapes
 * differ. The request path would be deoptimized for each new shape, and become megamorphic from the fifth. The table
 * therefore holds copies with all fields in one order.
 */
import type { CommandSpec } from "../command.ts";

type KeysOfAny<Union> = Union extends unknown ? keyof Union : never;
/** Makes the compiler reject `inOneShape` if it omits a field of any kind of command. */
type AllFields = Record<KeysOfAny<CommandSpec>, unknown>;

/** Copies a command and its subcommands. Absent fields become `undefined`. */
export function inOneShape(spec: CommandSpec): CommandSpec {
  const given: Partial<AllFields> = spec;
  const container = spec.kind === "container" ? spec : undefined;
  const copy: AllFields = {
    kind: given.kind,
    arity: given.arity,
    run: given.run,
    cost: given.cost,
    flags: given.flags,
    waits: given.waits,
    asRead: given.asRead,
    grows: given.grows,
    searches: given.searches,
    acrossShards: given.acrossShards,
    name: given.name,
    channels: given.channels,
    answersLater: given.answersLater,
    isConfirmed: given.isConfirmed,
    runInScript: given.runInScript,
    needsLevel: given.needsLevel,
    scriptsNeedLevel: given.scriptsNeedLevel,
    isNodeSpecific: given.isNodeSpecific,
    mayReplicate: given.mayReplicate,
    skipsAudit: given.skipsAudit,
    keySpecs: given.keySpecs,
    readsAllKeys: given.readsAllKeys,
    databasesOf: given.databasesOf,
    authorizedAs: given.authorizedAs,
    keyFlagsOf: given.keyFlagsOf,
    furtherKeysOf: given.furtherKeysOf,
    unnamedKeysOf: given.unnamedKeysOf,
    secretsOf: given.secretsOf,
    categories: given.categories,
    group: given.group,
    summary: given.summary,
    differs: given.differs,
    complexity: given.complexity,
    since: given.since,
    arguments: given.arguments,
    history: given.history,
    tips: given.tips,
    docFlags: given.docFlags,
    deprecatedSince: given.deprecatedSince,
    replacedBy: given.replacedBy,
    subcommands: container?.subcommands.map(inOneShape),
    bare: container?.bare === undefined ? undefined : inOneShape(container.bare),
  };
  return copy as CommandSpec;
}
