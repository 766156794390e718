/** How far the clocks of the nodes are apart. */
import { error, good, timeText, unknown, warning, type CheckResult } from "@ferrite/node/checkup";
import type { AnsweringMember } from "./examined-node.ts";

const OFFSET_MS_MAX = 500;
/** Certificates are made with so much room at most. */
const OFFSET_MS_ERROR = 60_000;

export function clockChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "clocks";
  const clocks = answering.flatMap(({ name, answer: { clock } }) =>
    clock === null ? [] : [{ name, ...clock }],
  );
  if (answering.length < 2) return [];
  if (clocks.length < 2)
    return [unknown(check, "this user is not allowed to run TIME on the nodes")];
  const sorted = clocks.toSorted((a, b) => a.offsetMs - b.offsetMs);
  const [first, last] = [sorted[0], sorted.at(-1)!];
  const apartMs = last.offsetMs - first.offsetMs;
  const doubtMs = first.doubtMs + last.doubtMs;
  // What may as well be the way there and back is no difference.
  if (apartMs - doubtMs < OFFSET_MS_MAX) {
    return [good(check, `the clocks are at most ${timeText(apartMs + doubtMs)} apart`)];
  }
  const found = {
    symptom: `the clock of ${last.name} is ${timeText(apartMs)} ahead of that of ${first.name}`,
    cause:
      "keys and users expire by the leader's clock unless it is far from the others, and each " +
      "node checks certificates against its own clock",
    command: `timedatectl set-ntp true && timedatectl   # on ${first.name} and ${last.name}`,
  };
  return [apartMs >= OFFSET_MS_ERROR ? error(check, found) : warning(check, found)];
}
