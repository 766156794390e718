/**
 * Builds suggested command lines. How the program is invoked depends on how it was installed: globally, by npx or from
 * a checkout.
 */
import { basename } from "node:path";
import type { World } from "../world.ts";
import { shortPath } from "./paths.ts";

/** The complete command line for `ferrite <words>`. */
export function typedCommand(world: World, words: readonly string[]): string {
  const quoted = words.map(shellWord);
  const { npm_package_name: packageName, npm_lifecycle_event: script } = world.environment;
  const isCheckout =
    packageName === "ferrite-server" && (script === "start" || script === "ferrite");
  if (!isCheckout) return [program(world), ...quoted].join(" ");
  if (words[0] !== "dev") return ["npm run -s ferrite --", ...quoted].join(" ");
  return words.length === 1 ? "npm start" : ["npm start --", ...quoted.slice(1)].join(" ");
}

/** Replaces each `ferrite ...` in backticks with the command line that works here. */
export function withTypedCommands(world: World, text: string): string {
  return text.replaceAll(
    /`ferrite ([^`]+)`/g,
    (_, words: string) => `\`${typedCommand(world, words.split(" "))}\``,
  );
}

/** Replaces `ferrite` at the start of each command in a shell line with the invocation that works here. */
export function typedLine(world: World, line: string): string {
  const [start = ""] = typedCommand(world, ["status"]).split(" status");
  return line.replaceAll(
    /(^|&& |[;:] )ferrite (?=[a-z])/g,
    (_, before: string) => `${before}${start} `,
  );
}

function program(world: World): string {
  const script = world.self.args.at(-1) ?? "ferrite";
  // The package is not installed, and `npx ferrite` would fetch another project's package of that name.
  if (script.includes("/_npx/")) return "npx -p ferrite-server ferrite";
  if (script.includes("/node_modules/.bin/")) return "npx ferrite";
  return basename(script) === "ferrite"
    ? "ferrite"
    : `node ${shellWord(shortPath(world.workingDirectory, script))}`;
}

/** Quotes a word for a shell if necessary. */
export function shellWord(text: string): string {
  return /^[\w./:=,@+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
