/** The data directory of embedded nodes. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { settingText, type EmbeddedSettings } from "./embedded-settings.ts";

export interface DataDirectory {
  readonly path: string;
  /** Default settings for this kind of directory. */
  readonly settings: EmbeddedSettings;
  /** Removes the directory if it is temporary. */
  discard(): Promise<void>;
}

/** A node preallocates each log segment, which for a short-lived node with little data is mostly wasted time. */
const THROWAWAY: EmbeddedSettings = { "log-segment-bytes": "4mb" };

/** Uses the `dir` setting, which is never removed, or else creates a temporary directory. */
export async function openDataDirectory(settings: EmbeddedSettings): Promise<DataDirectory> {
  if (settings["dir"] !== undefined) {
    return {
      path: settingText("dir", settings["dir"]),
      settings: {},
      discard: () => Promise.resolve(),
    };
  }
  const path = await mkdtemp(join(tmpdir(), "ferrite-"));
  return {
    path,
    settings: THROWAWAY,
    discard: () => rm(path, { recursive: true, force: true }),
  };
}
