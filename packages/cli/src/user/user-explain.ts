/** `ferrite user explain`: runs ACL EXPLAIN and formats the result. */
import type { Command } from "commander";
import { readFields, type RespValue } from "../connection/resp-value.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { RedisWordsCommand } from "./redis-words-command.ts";
import { unsupportedReply } from "../connection/node-session.ts";
import { openSession } from "../connection/operator-login.ts";

interface Finding {
  /** 0 means the user's root rules. */
  readonly selector: number;
  readonly part: string;
  readonly allowed: boolean;
  readonly rule: string | null;
  readonly text: string;
}

interface Explanation {
  readonly allowed: boolean;
  readonly deniedPart: string | null;
  readonly deniedObject: string | null;
  readonly findings: readonly Finding[];
}

const EXAMPLES = `
The command is not executed. The exit status is 0 if it is allowed and 1 otherwise.

Examples:
  $ ferrite user explain reader get app:1
  $ ferrite user explain reader config set maxmemory 1gb --port 6479`;

/** `finish` receives the exit status. */
export function userExplain(world: World, finish: (code: number) => void): Command {
  return withConnection(
    new RedisWordsCommand("explain")
      .argument("<name>", "the user name")
      .argument("<command...>", "the command and its arguments"),
  )
    .description("explain whether a user may run a command, and which rules apply")
    .addHelpText("after", EXAMPLES)
    .action(async (name: string, words: readonly string[], flags: ConnectionFlags) => {
      using session = await openSession(world, flags);
      const explanation = decodeExplanation(await session.askOne("ACL", "EXPLAIN", name, ...words));
      if (explanation === null) throw unsupportedReply(session);
      if (flags.json) world.print(JSON.stringify(explanation, null, 2));
      else for (const line of explanationLines(explanation, world)) world.print(line);
      finish(explanation.allowed ? 0 : 1);
    });
}

function explanationLines(
  { allowed, deniedPart, deniedObject, findings }: Explanation,
  { style }: World,
): string[] {
  const object = deniedObject === null ? "" : ` ${JSON.stringify(deniedObject)}`;
  const what = deniedPart === null ? "" : `: the ${deniedPart}${printable(object)}`;
  const lines = [allowed ? style.good("allowed") : style.bad(`denied${what}`)];
  for (const { selector, allowed: isAllowed, text } of findings) {
    const source = selector === 0 ? "own rules" : `selector ${selector}`;
    lines.push(`  ${source}: ${isAllowed ? "yes" : "no"}: ${printable(text)}`);
  }
  return lines;
}

/** Returns null for a malformed reply. */
function decodeExplanation(reply: RespValue): Explanation | null {
  const fields = readFields(reply);
  const list = fields?.get("findings");
  if (fields === null || !Array.isArray(list)) return null;
  const findings = list.map((item: RespValue) => decodeFinding(item));
  if (!isBoolean(fields.get("allowed")) || findings.includes(null)) return null;
  return {
    allowed: fields.get("allowed") === 1,
    deniedPart: textOrNull(fields.get("denied-part")),
    deniedObject: textOrNull(fields.get("denied-object")),
    findings: findings as Finding[],
  };
}

function decodeFinding(reply: RespValue): Finding | null {
  const fields = readFields(reply);
  const selector = fields?.get("selector");
  const text = fields?.get("text");
  const allowed = fields?.get("allowed");
  if (typeof selector !== "number" || typeof text !== "string" || !isBoolean(allowed)) return null;
  return {
    selector,
    part: textOrNull(fields?.get("part")) ?? "",
    allowed: allowed === 1,
    rule: textOrNull(fields?.get("rule")),
    text,
  };
}

/** RESP2 encodes booleans as 0 and 1. */
function isBoolean(reply: RespValue | undefined): boolean {
  return reply === 0 || reply === 1;
}

function textOrNull(reply: RespValue | undefined): string | null {
  return typeof reply === "string" ? reply : null;
}
