/** Copies the snapshot of every primary, and then the keys that have changed since. */
import { existsSync } from "node:fs";
import { formatHostPort } from "@ferrite/node/config";
import { CliError } from "../../errors.ts";
import { bytesText } from "../../terminal/progress-line.ts";
import type { World } from "../../world.ts";
import { checkFile, copyFile, type CopyOptions } from "../copy-file.ts";
import { keyCount } from "../database-sessions.ts";
import { counted } from "../import-report.ts";
import { toBytes } from "../key-scan.ts";
import { ChangeQueue } from "./change-queue.ts";
import type { CommandKeys } from "./changed-keys.ts";
import { Cutover, noCutover, type CutoverReport } from "./cutover.ts";
import { Follower, type FollowerOptions } from "./follower.ts";
import { SnapshotFiles } from "./snapshot-files.ts";
import { SourceLinks } from "./source-links.ts";
import type { StatusLine } from "./status-line.ts";

const FILE_CHECK_INTERVAL_MS = 200;
const ALL_ARE_HERE = "all keys are copied; replicating new writes from the source until";
const STILL_WRITTEN =
  "the source is still being written to; its most recent writes were not copied";

/** How the import ends. `stop` is aborted by Ctrl-C. */
export type Ending =
  | { readonly kind: "caughtUp" }
  | { readonly kind: "stopped"; readonly stop: AbortSignal }
  | {
      readonly kind: "cutover";
      readonly stop: AbortSignal;
      /** The cutover begins when this file exists. Null means at once. */
      readonly file: string | null;
      readonly pauseTimeoutMs: number;
    };

export interface ReplicationOptions extends CopyOptions, Omit<FollowerOptions, "queue" | "links"> {
  readonly commandKeys: CommandKeys;
  readonly status: StatusLine;
  readonly ending: Ending;
}

export class Replication {
  readonly #world: World;
  readonly #options: ReplicationOptions;
  readonly #queue = new ChangeQueue();
  readonly #links: SourceLinks;
  readonly #follower: Follower;
  readonly #snapshots = new SnapshotFiles();

  constructor(world: World, options: ReplicationOptions) {
    const { sides, commandKeys, status, report } = options;
    const queue = this.#queue;
    this.#world = world;
    this.#options = options;
    this.#links = new SourceLinks({
      source: sides.source,
      queue,
      commandKeys,
      notify: status.notify,
      onElsewhere: (database, keys) => {
        for (const key of keys) {
          report.leaveOutOnce("changedElsewhere", toBytes(key), String(database));
        }
      },
    });
    this.#follower = new Follower({ ...options, queue, links: this.#links });
  }

  /** Resolves with null unless a cutover was requested. @throws CliError */
  async run(): Promise<CutoverReport | null> {
    const { ending, status } = this.#options;
    const links = this.#links;
    const follower = this.#follower;
    try {
      await Promise.race([links.failure, this.#copyAndFollow()]);
      if (ending.kind !== "cutover") return null;
      const { notify } = status;
      const parts = { follower, links, queue: this.#queue, notify };
      const cutover = new Cutover({ ...this.#options, ...ending, ...parts });
      notify("comparing both sides before the pause");
      status.show(() => `cutover: ${cutover.status}, ${follower.status}`);
      return await cutover.run();
    } finally {
      links.close();
      await this.#snapshots.close();
    }
  }

  async #copyAndFollow(): Promise<void> {
    const { ending, status, indexes, report } = this.#options;
    const follower = this.#follower;
    await this.#copySnapshots();
    await indexes?.copy();
    status.show(() => `following: ${follower.status}`);
    await follower.catchUp();
    // The summary comes only at the end, which is too late to decide against a switch.
    if (ending.kind !== "caughtUp") for (const line of report.leftOutLines()) status.notify(line);
    if (ending.kind === "cutover") {
      if (ending.file !== null) await this.#followUntilExists(ending.file, ending.stop);
      if (ending.stop.aborted) throw noCutover("the import was interrupted");
      return;
    }
    if (ending.kind === "stopped") {
      if (!ending.stop.aborted) status.notify(`${ALL_ARE_HERE} Ctrl-C`);
      await follower.keepUp(ending.stop);
      await follower.catchUp();
    }
    await this.#requireAllFollowed();
    if (this.#queue.size > 0) status.notify(STILL_WRITTEN);
  }

  async #copySnapshots(): Promise<void> {
    const options = this.#options;
    const { sides, status, report } = options;
    const snapshots = this.#snapshots;
    const total = keyCount(await sides.source.sizes());
    status.show(() => `receiving the snapshot: ${bytesText(snapshots.receivedBytes)}`);
    await this.#links.start((link, primary) =>
      snapshots.receive(link, `the snapshot of ${formatHostPort(primary)}`),
    );
    status.log(() => "checking the snapshot");
    for (const file of snapshots.files) await checkFile(this.#world, file, options, sides.cluster);
    status.log(() => `copying: ${report.written} of ${counted(total)}, ${this.#follower.status}`);
    const onLibraryConflict = options.onConflict;
    const wanted = { ...options, onConflict: "replace", onLibraryConflict } as const;
    for (const file of snapshots.files) {
      await copyFile(this.#world, file, wanted, sides.cluster, report);
    }
    await snapshots.close();
  }

  async #followUntilExists(path: string, stop: AbortSignal): Promise<void> {
    const found = new AbortController();
    const timer = setInterval(() => existsSync(path) && found.abort(), FILE_CHECK_INTERVAL_MS);
    // If a link fails, `keepUp` never returns, and the timer must not keep the process alive.
    timer.unref();
    try {
      this.#options.status.notify(`${ALL_ARE_HERE} ${path} exists`);
      await this.#follower.keepUp(AbortSignal.any([stop, found.signal]));
    } finally {
      clearInterval(timer);
    }
  }

  /** A node is followed once it owns a slot, but it accepts writes while its first slot is still arriving. */
  async #requireAllFollowed(): Promise<void> {
    const { source } = this.#options.sides;
    const followed = new Set(source.topology.primaries.map(({ id }) => id));
    const migrating = await source.migratingSlots();
    const unseen = migrating.find(({ destination }) => !followed.has(destination));
    if (unseen === undefined) return;
    throw new CliError(
      "refused",
      `the source is moving slot ${unseen.slot} to a new node, so keys of that slot may be ` +
        "missing: import again when the move has finished",
    );
  }
}
