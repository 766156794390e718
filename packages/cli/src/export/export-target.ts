/** The server and version that an exported RDB file is for. */
import { OLDEST_SERVERS, type RdbTarget } from "@ferrite/node/rdb";
import { InvalidArgumentError } from "commander";

/** Parses the value of `--for`. */
export function exportTarget(text: string): RdbTarget {
  const [, name, major, minor = "0"] =
    /^(?:(redis|valkey)-)?(\d{1,2})(?:\.(\d{1,2}))?(?:\.\d+)?$/u.exec(text.toLowerCase()) ?? [];
  const server = name === "valkey" ? name : "redis";
  const version = Number(major) * 100 + Number(minor);
  if (version >= OLDEST_SERVERS[server]) return { server, version };
  throw new InvalidArgumentError(
    "It must be a Redis version of 5.0 or later, such as 7.2, or a Valkey version, such as valkey-9.0.",
  );
}

export function versionText(version: number): string {
  return `${Math.floor(version / 100)}.${version % 100}`;
}
