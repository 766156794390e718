/**
 * CONFIG REWRITE saves the node's current settings to its file, including values from flags and variables, as Redis
 * does. Unlike Redis, it never writes secrets, or values that the file and its includes already yield.
 */
import { realpath, stat } from "node:fs/promises";
import {
  decodeText,
  FileNotWrittenError,
  readFileBytes,
  replaceFile,
  TextFileError,
} from "../platform/files/index.ts";
import { ConfigError } from "./config-error.ts";
import type { HostFacts, NodeConfig } from "./node-config.ts";
import { readSettings } from "./parse-config.ts";
import {
  acceptedNames,
  SETTING_FIELDS,
  SETTINGS,
  type Setting,
  type SettingField,
} from "./schema.ts";
import { settingValue } from "./show.ts";
import { ConfigText, type ConfigFile } from "./file/conf-file.ts";
import { CONFIG_FILE_BYTES_MAX, readConfigFile } from "./file/read-config-file.ts";
import { quoteWord } from "./words.ts";

/** Resolves with an error in the wording of Redis, or with null. */
export async function rewriteConfigFile(
  path: string,
  host: HostFacts,
  config: NodeConfig,
): Promise<string | null> {
  try {
    const file = readConfigFile(path, host);
    const { bytes } = await readFileBytes(path, { bytesMax: CONFIG_FILE_BYTES_MAX });
    const text = rewritten({ ...file, content: textAsItIs(bytes, path) }, config, host);
    // Replace the target of a symbolic link, not the link.
    const target = await realpath(path);
    await replaceFile(target, Buffer.from(text, "utf8"), await stat(target));
    return null;
  } catch (error) {
    return `ERR Rewriting config file: ${reasonOf(error)}`;
  }
}

/** The file's text with every differing setting updated. @throws ConfigError if the current file is invalid */
export function rewritten(file: ConfigFile, config: NodeConfig, host: HostFacts): string {
  const text = new ConfigText(file.content);
  const read = (): NodeConfig => {
    const { collected, config: said } = readSettings(
      { file: { ...file, content: text.toString() } },
      host,
    );
    if (collected.problems.length > 0) throw new ConfigError(collected.problems);
    return said;
  };
  let said = read();
  // In table order, a setting comes before those derived from it.
  for (const field of SETTING_FIELDS) {
    const setting = SETTINGS[field] as Setting<unknown>;
    if (setting.secret === true || isSame(field, said, config)) continue;
    const {
      name,
      kind: { manyWords = false, addsUp = false },
    } = setting;
    const values = fileValues(field, config);
    text.replace({ names: [name, ...acceptedNames(field)], manyWords, addsUp, values });
    said = read();
    if (isSame(field, said, config)) continue;
    // A later include overrides the replaced line.
    for (const value of values) text.append(name, value);
    said = read();
  }
  return text.toString();
}

function isSame(field: SettingField, one: NodeConfig, other: NodeConfig): boolean {
  const { kind } = SETTINGS[field] as Setting<unknown>;
  return kind.print(settingValue(one, field)) === kind.print(settingValue(other, field));
}

function fileValues(field: SettingField, config: NodeConfig): readonly string[] {
  const { kind } = SETTINGS[field] as Setting<unknown>;
  const value = settingValue(config, field);
  if (kind.fileLines !== undefined) return kind.fileLines(value);
  const text = kind.print(value);
  return [kind.manyWords && text !== "" ? text : quoteWord(text)];
}

/** Keeps the byte order mark and line endings of a UTF-8 file. Other encodings are converted to UTF-8. */
function textAsItIs(bytes: Buffer, path: string): string {
  const text = decodeText(bytes, path);
  const raw = bytes.toString("utf8");
  const isTheSame = raw.replace(/^\ufeff/, "").replaceAll("\r\n", "\n") === text;
  return isTheSame ? raw : text;
}

function reasonOf(error: unknown): string {
  if (error instanceof FileNotWrittenError) return error.reason;
  if (error instanceof TextFileError) return `it ${error.reason}`;
  // Even an unexpected error goes to the client, because no other caller would handle it.
  return error instanceof Error ? error.message.replaceAll("\n", "; ") : String(error);
}
