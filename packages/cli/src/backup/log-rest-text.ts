/** Parses and prints log positions for `ferrite recover`, with a summary of the writes after them. */
import type { CommandPosition, LogRest } from "@ferrite/node/backup";
import { InvalidArgumentError } from "commander";
import { keyText } from "../terminal/key-text.ts";

const LABEL_WIDTH = 14;

/** @throws InvalidArgumentError */
export function readPlace(text: string): CommandPosition {
  const [, index, command] = /^([1-9]\d{0,14})\.([1-9]\d{0,8})$/.exec(text) ?? [];
  if (index !== undefined) return { index: Number(index), command: Number(command) };
  throw new InvalidArgumentError(
    "It must be a log position like 48211.1, as printed by --find-slower-than-ms or by a node in safe mode.",
  );
}

export function slowLines(rest: LogRest | null, timeoutMs: number): readonly string[] {
  if (rest === null) {
    return [`no command in this node's log takes more than ${timeoutMs} ms; nothing was changed`];
  }
  return [
    ...restLines("too slow", rest),
    `nothing was changed; --before ${positionText(rest.place)} recovers without these writes`,
  ];
}

export function restLines(label: string, rest: LogRest): readonly string[] {
  const { place, name, user, sizeBytes, timeMs, writesBehind, lastTimeMs } = rest;
  const what = name?.replace("|", " ").toUpperCase() ?? "a write that is not a keyspace command";
  const whose = user === null ? "" : ` of user ${keyText(Buffer.from(user, "latin1"))}`;
  const writes = writesBehind === 1 ? "1 write" : `${writesBehind} writes`;
  const laterS = ((lastTimeMs - timeMs) / 1000).toFixed(1);
  return [
    `${label.padEnd(LABEL_WIDTH)}${positionText(place)}: ${what}${whose}, ${sizeBytes} bytes, ${new Date(timeMs).toISOString()}`,
    `${"after it".padEnd(LABEL_WIDTH)}${writesBehind === 0 ? "no writes" : `${writes} within ${laterS} s`}`,
  ];
}

export function positionText({ index, command }: CommandPosition): string {
  return `${index}.${command}`;
}
