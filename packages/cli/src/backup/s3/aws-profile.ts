/**
 * Reads a profile from `~/.aws/credentials` or `~/.aws/config`. The SDK's own reader ignores `key: value` lines, which the
 * AWS CLI accepts, and treats an unreadable file as an empty one.
 */
import { decodeAsciiForm, isThere, readFileBytes, TextFileError } from "@ferrite/node/text-files";
import { CliError } from "../../errors.ts";

const FILE_BYTES_MAX: number = 1024 * 1024;

export type Profile = ReadonlyMap<string, string>;

/** Null if the file or the profile does not exist. @throws CliError badArgument */
export async function readProfile(
  path: string,
  sections: readonly string[],
): Promise<Profile | null> {
  try {
    if (!isThere(path)) return null;
    const { bytes } = await readFileBytes(path, { bytesMax: FILE_BYTES_MAX });
    return parseProfile(decodeAsciiForm(bytes, path), sections);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    throw new CliError("badArgument", error.message, { cause: error });
  }
}

function parseProfile(text: string, sections: readonly string[]): Profile | null {
  const values = new Map<string, string>();
  let exists = false;
  let isWanted = false;
  // A key without a value opens a block of further indented settings for a single service.
  let blockIndent = Infinity;
  for (const line of text.split("\n")) {
    const title = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (title !== undefined) {
      isWanted = sections.includes(title.trim().replace(/^profile\s+/, "profile "));
      exists ||= isWanted;
      blockIndent = Infinity;
    }
    const setting = /^(\s*)([\w-]+)\s*[=:](.*)/.exec(line);
    if (!isWanted || setting === null || setting[1].length > blockIndent) continue;
    const [, indent, name, rest] = setting;
    const value = rest.trim();
    blockIndent = value === "" ? indent.length : Infinity;
    if (value !== "") values.set(name.toLowerCase(), value);
  }
  return exists ? values : null;
}
