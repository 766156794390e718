/**
 * The `founded-file` lies outside the data directory and shows that this node has been in a cluster. An empty data directory then means
 * a lost disk, and founding a cluster would serve no keys under the old passwords, or split the old cluster in two.
 */
import { writeFileDurably, type FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../../config/node-config.ts";

type Config = Pick<NodeConfig, "foundedFile" | "dataDir" | "nodeName">;

/** Why a node with an empty data directory may not found a cluster, or null. */
export function foundingRefusal(fileSystem: FileSystem, config: Config): string | null {
  const { foundedFile, dataDir, nodeName } = config;
  if (foundedFile === null || !fileSystem.exists(foundedFile)) return null;
  return (
    `${dataDir} is empty, but "${nodeName}" has been in a cluster, so it waits to join that one. If the disk is not mounted, mount ` +
    "it. If no member is left, stop the node and run `ferrite restore`. To start an empty cluster instead, " +
    `delete ${foundedFile} on all its founders and restart them.`
  );
}

/** Call it before the node serves. Only the file's existence counts, so an orchestrator may create it instead. */
export function noteFounded(fileSystem: FileSystem, config: Config, logger: Logger): void {
  const { foundedFile: file, nodeName } = config;
  if (file === null || fileSystem.exists(file)) return;
  const text = `While this file exists, ${nodeName} founds no cluster from an empty data directory.\n`;
  try {
    writeFileDurably(fileSystem, file, Buffer.from(text));
  } catch (err) {
    const message =
      "founded-file cannot be written: until it exists, this node may found an empty cluster if it loses its disk";
    logger.warn({ err, file }, message);
  }
}
