/** Reads a configuration file and all its includes from disk, so that parsing needs no further I/O. */
import { existsSync, realpathSync, readdirSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { Glob } from "@ferrite/acl";
import { isThere, readTextFileSync, TextFileError } from "../../platform/files/index.ts";
import { ConfigError } from "../config-error.ts";
import type { HostFacts } from "../node-config.ts";
import { resolvePath } from "./resolve-path.ts";
import { readLines, type Directive, type ConfigFile, type Included } from "./conf-file.ts";

export const CONFIG_FILE_BYTES_MAX: number = 4 * 1024 ** 2;
const INCLUDE_DEPTH_MAX = 16;
const INCLUDED_FILES_MAX = 1000;

type Surroundings = Pick<HostFacts, "workingDirectory" | "homeDirectory">;

/**
 * `host` resolves relative paths and `~`; it defaults to this process's directories. @throws ConfigError if the file is
 * unreadable, too large or not text. Problems with included files are reported later, by `parseConfig`.
 */
export function readConfigFile(
  path: string,
  host: Surroundings = { workingDirectory: process.cwd(), homeDirectory: homedir() },
): ConfigFile {
  const placed = resolvePath(path, [host.workingDirectory], host);
  if (!placed.ok) throw new ConfigError([{ setting: null, source: path, text: placed.problem }]);
  const absolutePath = placed.path;
  let content: string;
  try {
    content = readTextFileSync(absolutePath, {
      bytesMax: CONFIG_FILE_BYTES_MAX,
      acceptsPipe: true,
    });
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const text = `configuration file: ${error.reason}; ${error.fix}`;
    throw new ConfigError([{ setting: null, source: path, text }]);
  }
  const reader = new IncludeReader(host);
  return { path, absolutePath, content, included: reader.read(absolutePath, content, []) };
}

class IncludeReader {
  readonly #host: Surroundings & Pick<HostFacts, "exists">;
  /** The directory that Redis would be in at this line, because it changes to `dir` as soon as it reads that directive. */
  #directory: string;
  #count = 0;

  constructor(host: Surroundings) {
    this.#host = { ...host, exists: isThere };
    this.#directory = host.workingDirectory;
  }

  /** `above` is the chain of files that include this one. */
  read(path: string, content: string, above: readonly string[]): ReadonlyMap<number, Included> {
    const included = new Map<number, Included>();
    const chain = [...above, realPath(path)];
    for (const directive of readLines(content)) {
      if ("problem" in directive) continue;
      const name = directive.name.toLowerCase();
      if (name === "dir") this.#enter(directive);
      else if (name === "include") included.set(directive.line, this.#include(directive, chain));
    }
    return included;
  }

  #enter({ words }: Directive): void {
    const placed = this.#place(words[0]?.text ?? ".", [this.#host.workingDirectory]);
    if (placed.ok) this.#directory = placed.path;
  }

  #include({ words }: Directive, chain: readonly string[]): Included {
    const [word] = words;
    // read-directives.ts reports the wrong number of arguments.
    if (word === undefined || words.length !== 1) return { ok: true, files: [] };
    const { workingDirectory } = this.#host;
    const directories = [this.#directory, workingDirectory, dirname(chain.at(-1) ?? "/")];
    if (hasWildcards(word.text)) {
      const found = directories
        .map((place) => this.#place(word.text, [place]))
        .map((pattern) => (pattern.ok ? expandPattern(pattern.path) : []));
      return this.#readAll(found.find((paths) => paths.length > 0) ?? [], chain);
    }
    const placed = this.#place(word.text, directories);
    return placed.ok ? this.#readAll([placed.path], chain) : placed;
  }

  #readAll(paths: readonly string[], chain: readonly string[]): Included {
    const files: ConfigFile[] = [];
    for (const path of paths) {
      const problem = this.#refusal(path, chain);
      if (problem !== null) return { ok: false, problem };
      try {
        const content = readTextFileSync(path, { bytesMax: CONFIG_FILE_BYTES_MAX });
        files.push({
          path,
          absolutePath: path,
          content,
          included: this.read(path, content, chain),
        });
      } catch (error) {
        if (!(error instanceof TextFileError)) throw error;
        return { ok: false, problem: error.message };
      }
    }
    return { ok: true, files };
  }

  #refusal(path: string, chain: readonly string[]): string | null {
    if (++this.#count > INCLUDED_FILES_MAX) return `more than ${INCLUDED_FILES_MAX} files`;
    if (chain.length > INCLUDE_DEPTH_MAX) {
      return `includes are nested more than ${INCLUDE_DEPTH_MAX} levels deep`;
    }
    const isWithinItself = chain.includes(realPath(path));
    return isWithinItself ? `${path} would include itself` : null;
  }

  #place(text: string, directories: readonly string[]): ReturnType<typeof resolvePath> {
    return resolvePath(text, directories, this.#host);
  }
}

/** A pipe has no real path. */
function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}

/** `include` takes the wildcards of glob(3), as in Redis. */
function hasWildcards(path: string): boolean {
  return /[*?[]/.test(path);
}

/** The files that match an absolute pattern, sorted by name. Unreadable directories are skipped. */
function expandPattern(pattern: string): readonly string[] {
  const segments = pattern.split("/").filter((segment) => segment !== "");
  let paths: readonly string[] = ["/"];
  for (const segment of segments) {
    paths = hasWildcards(segment)
      ? paths.flatMap((path) => matchingNames(path, segment).map((name) => join(path, name)))
      : paths.map((path) => join(path, segment));
  }
  return paths.filter(isFile);
}

function matchingNames(directory: string, segment: string): readonly string[] {
  // glob(3) negates a set with `!`, Redis' own patterns with `^`.
  const pattern = new Glob(Buffer.from(segment.replaceAll("[!", "[^"), "utf8"));
  const isMatch = (name: string): boolean => {
    const bytes = Buffer.from(name, "utf8");
    return pattern.matches(bytes, 0, bytes.length);
  };
  try {
    return readdirSync(directory)
      .filter((name) => (segment.startsWith(".") || !name.startsWith(".")) && isMatch(name))
      .toSorted((one, other) => (one < other ? -1 : 1));
  } catch {
    return [];
  }
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}
