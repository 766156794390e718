/**
 * The file `scrub-position` holds the ID of the segment that the scrub has verified last, so that a node which restarts
 * often still verifies all its segments. It is only a hint, so it is not synced, and any other content counts as 0.
 */
import { readFileSync, writeFile } from "node:fs";
import type { Logger } from "pino";
import type { ColdTierPorts } from "../../../cluster/replica/tiering/cold-tier.ts";

export function scrubPosition(
  dataDirectory: string,
  logger: Logger,
): NonNullable<ColdTierPorts["scrubPosition"]> {
  const path = `${dataDirectory}/scrub-position`;
  const report = (err: unknown): void => {
    if (err === null || (err as NodeJS.ErrnoException).code === "ENOENT") return;
    logger.warn(
      { err },
      "the position of the scrub cannot be kept; a restart may repeat part of it",
    );
  };
  let lastId = 0;
  try {
    lastId = Number.parseInt(readFileSync(path, "latin1"), 10) || 0;
  } catch (error) {
    report(error);
  }
  return { lastId, save: (id) => writeFile(path, `${id}\n`, { mode: 0o600 }, report) };
}
