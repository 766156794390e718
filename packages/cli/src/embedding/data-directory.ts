/** Where the data of embedded nodes lie. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { settingText, type EmbeddedSettings } from "./embedded-settings.ts";

export interface DataDirectory {
  readonly path: string;
  /** Defaults that suit it. */
  readonly settings: EmbeddedSettings;
  /** Removes it, unless somebody wants it to stay. */
  discard(): Promise<void>;
}

/** A node reserves room for a whole file of its log; where little is written for a short time that is mostly waiting. */
const THROWAWAY: EmbeddedSettings = { "log-segment-bytes": "4mb" };

/** The folder that the settings name, which stays; otherwise a temporary one. */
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
