/**
 * Commands are written with the fields that they need, and to V8 each choice of fields is another kind of object. Code that all requests
 * pass is compiled for the kinds that it has seen: it would be thrown away with each command that comes for the first time, and from the
 * fifth kind on look up every field by its name. So the table has copies with all fields, in one order.
 */
import type { CommandSpec } from "../command.ts";

type KeysOfAny<Union> = Union extends unknown ? keyof Union : never;
/** A field that is added to any kind of command has to be named below, or this does not compile. */
type AllFields = Record<KeysOfAny<CommandSpec>, unknown>;

/** The same command, and so are its sub-commands; what it does not have is there and undefined. */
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
    tellsOfNode: given.tellsOfNode,
    mayReplicate: given.mayReplicate,
    wasNotForScripts: given.wasNotForScripts,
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
