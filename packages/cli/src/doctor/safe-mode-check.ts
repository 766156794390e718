/** Recognises the notice of a node in safe mode, in an error reply or from its data directory. */
import { error, type CheckResult } from "@ferrite/node/checkup";

/** Null if the text is about something else. */
export function safeModeCheck(text: string, configFile = "FILE"): CheckResult | null {
  const [, position] = /\bsafe mode at (\d+\.\d+):/.exec(text) ?? [];
  if (position === undefined) return null;
  return error("safe-mode", {
    symptom: text,
    cause:
      "the command crashes or hangs the node, which serves nothing until it is skipped or retried",
    command: `ferrite safe-mode skip ${position} --config ${configFile}   # on the node's host; or retry instead of skip`,
  });
}
