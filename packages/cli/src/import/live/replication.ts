/** Copies the snapshot of every primary, replays the writes that follow it, and ends the import as the options say. */
import { existsSync } from "node:fs";
import { CliError } from "../../errors.ts";
import { pause, untilStopped } from "../../stop-signal.ts";
import { bytesText } from "../../terminal/progress-line.ts";
import { keyCount } from "../database-sessions.ts";
import { counted } from "../import-report.ts";
import { Cutover, noCutover, type CutoverReport } from "./cutover.ts";
import { Follower, type FollowerOptions } from "./follower.ts";
import { ProgressSignal, SourceLinks } from "./source-links.ts";
import { SourceHold, type HoldOutcome } from "./source-hold.ts";
import type { StatusLine } from "./status-line.ts";

const FILE_CHECK_INTERVAL_MS = 200;
const ALL_ARE_HERE = "all keys are copied; replicating new writes from the source until";
const STILL_WRITTEN =
  "the source is still being written to; its most recent writes were not copied";

/** How the import ends. `stop` is aborted by Ctrl-C. */
export type Ending =
  | { readonly kind: "caughtUp" }
  | { readonly kind: "stopped"; readonly stop: AbortSignal }
  | CutoverEnding;

export interface CutoverEnding {
  readonly kind: "cutover";
  readonly stop: AbortSignal;
  /** The cutover begins when this file exists. Null means at once. */
  readonly file: string | null;
  readonly pauseTimeoutMs: number;
}

export interface ReplicationOptions extends Omit<FollowerOptions, "links" | "progress"> {
  readonly status: StatusLine;
  readonly ending: Ending;
  /** Is called when the copy is over. After a successful cutover, the source is then still held. */
  readonly onCopied: (cutover: CutoverReport | null) => void;
}

export class Replication {
  readonly #options: ReplicationOptions;
  readonly #progress = new ProgressSignal();
  readonly #links: SourceLinks;
  readonly #follower: Follower;
  /** Rejects with the error that ends the import. */
  #failure: Promise<never>;

  constructor(options: ReplicationOptions) {
    const { sides, status } = options;
    const progress = this.#progress;
    this.#options = options;
    this.#links = new SourceLinks({ source: sides.source, progress, notify: status.notify });
    this.#follower = new Follower({ ...options, progress, links: this.#links });
    this.#failure = this.#links.failure;
  }

  /** Resolves with null unless a cutover has succeeded. @throws CliError */
  async run(): Promise<HoldOutcome | null> {
    const { ending, sides, status, channel, report, onCopied } = this.#options;
    const links = this.#links;
    const follower = this.#follower;
    try {
      const total = keyCount(await sides.source.sizes());
      status.show(() => `receiving the snapshot: ${bytesText(links.snapshotBytes)}`);
      await Promise.race([links.start(), this.#failure]);
      status.log(() => `copying: ${report.written} of ${counted(total)}, ${follower.status}`);
      const working = follower.run();
      const failed = working.then(() => links.failure);
      this.#failure = Promise.race([links.failure, channel.failure, failed]);
      await Promise.race([this.#failure, this.#follow()]);
      if (ending.kind === "cutover") return await this.#cutOver(ending);
      follower.stop();
      await working;
      report.leaveOutEvicted(await channel.close());
      onCopied(null);
      return null;
    } finally {
      follower.stop();
      await links.close();
    }
  }

  async #follow(): Promise<void> {
    const { ending, status, report } = this.#options;
    const follower = this.#follower;
    await this.#progress.until(() => this.#links.feeds.every(({ isLoaded }) => isLoaded));
    status.show(() => `following: ${follower.status}`);
    await follower.catchUp();
    // The summary comes only at the end, which is too late to decide against a switch.
    if (ending.kind !== "caughtUp") for (const line of report.leftOutLines()) status.notify(line);
    if (ending.kind === "cutover") {
      if (ending.file !== null) await this.#waitForFile(ending.file, ending.stop);
      if (ending.stop.aborted) throw noCutover("the import was interrupted");
      return;
    }
    if (ending.kind === "stopped") {
      if (!ending.stop.aborted) status.notify(`${ALL_ARE_HERE} Ctrl-C`);
      await untilStopped(this.#failure, ending.stop);
      if (ending.stop.aborted)
        status.notify("copying the last writes; a second Ctrl-C gives them up");
      await follower.catchUp();
    }
    const { writeCount } = follower;
    await this.#options.sides.source.requireNoMigration();
    await follower.catchUp();
    if (follower.hasMigratingKeys) {
      throw new CliError("refused", "the source is moving a slot: import again when it has moved");
    }
    if (follower.writeCount > writeCount) status.notify(STILL_WRITTEN);
  }

  async #waitForFile(path: string, stop: AbortSignal): Promise<void> {
    this.#options.status.notify(`${ALL_ARE_HERE} ${path} exists`);
    while (!stop.aborted && !existsSync(path) && !this.#links.isClosed) {
      await pause(FILE_CHECK_INTERVAL_MS, stop);
    }
  }

  async #cutOver(ending: CutoverEnding): Promise<HoldOutcome | null> {
    const { status, channel, onCopied } = this.#options;
    const follower = this.#follower;
    const parts = {
      ...this.#options,
      ...ending,
      follower,
      links: this.#links,
      failure: this.#failure,
      notify: status.notify,
    };
    const hold = new SourceHold(parts);
    const cutover = new Cutover({ ...parts, slipped: hold.slipped });
    status.notify("comparing both sides before the pause");
    status.show(() => `cutover: ${cutover.status}, ${follower.status}`);
    const report = await cutover.run();
    status.show(() => hold.status);
    onCopied(report);
    if (report.pausedUntilMs === null) return null;
    const [outcome] = await Promise.all([hold.run(report.pausedUntilMs), channel.close()]);
    return outcome;
  }
}
