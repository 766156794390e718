/** The declaration that the EVAL and FCALL commands share. */
import { arg, KEY, multiple, optional } from "../builders.ts";
import type { CommandFacts } from "../command.ts";

type CallFacts = Pick<
  CommandFacts,
  "group" | "arity" | "flags" | "categories" | "keySpecs" | "arguments" | "needsLevel"
>;

/** `argument` is the name of the first argument. The read-only forms have other key flags and the `readonly` flag. */
export function callFacts(
  argument: "script" | "sha1" | "function",
  access: "RW" | "RO",
): CallFacts {
  const reads = access === "RO";
  return {
    group: "scripting",
    arity: -3,
    flags: [
      ...(reads ? (["readonly"] as const) : []),
      "noscript",
      "stale",
      "skip_monitor",
      "no_mandatory_keys",
      "movablekeys",
    ],
    categories: ["slow", "scripting"],
    keySpecs: [
      {
        flags: reads ? ["RO", "access"] : ["RW", "access", "update"],
        ...(argument === "sha1" ? {} : { notes: "Nobody knows what it does to its keys." }),
        beginSearch: { kind: "index", index: 2 },
        findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 1 },
      },
    ],
    arguments: [
      arg(argument, "string"),
      arg("numkeys", "integer"),
      optional(multiple(KEY)),
      optional(multiple(arg("arg", "string"))),
    ],
  };
}
