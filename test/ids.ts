/** The IDs in `ids.md`, by which tests and comments refer to known faults and expectations. */
import { readFileSync } from "node:fs";

/** The format in that file: R, C, S and O have two digits, while D and F are not zero-padded. */
const ID = /\b(?:[RCSO]\d{2}|D\d{1,2}|F\d{1,3})\b/g;
const ROW = /^\| ((?:[RCSO]\d{2}|D\d{1,2}|F\d{1,3})) \| .+ \|$/gm;
const WAITING = "## Waiting for what they are about";

export interface ExplainedIds {
  /** IDs that some test must cover. */
  readonly shown: readonly string[];
  /** IDs that no test can cover yet. */
  readonly waiting: readonly string[];
}

export function idsIn(text: string): readonly string[] {
  return text.match(ID) ?? [];
}

export function readExplainedIds(
  page: string = readFileSync(new URL("ids.md", import.meta.url), "utf8"),
): ExplainedIds {
  const [shown = "", waiting = ""] = page.split(WAITING);
  const rows = (part: string): string[] => [...part.matchAll(ROW)].map(([, id = ""]) => id);
  return { shown: rows(shown), waiting: rows(waiting) };
}
