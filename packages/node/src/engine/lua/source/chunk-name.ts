/** Maximum lengths of a chunk name in runtime errors and in syntax errors. */
export const RUNNING_LENGTH = 60;
export const READING_LENGTH = 80;

/** A chunk name as errors show it: `@file` and `=name` without their prefix, and source text as an excerpt. */
export function shortChunkName(name: string, length: number = RUNNING_LENGTH): string {
  if (name.startsWith("=")) return name.slice(1, length);
  if (name.startsWith("@")) {
    const room = length - " '...' ".length - 1;
    const path = name.slice(1);
    return path.length > room ? `...${path.slice(path.length - room)}` : path;
  }
  const line = /^[^\n\r]*/.exec(name.slice(0, length))![0];
  const room = length - ' [string "..."] '.length - 1;
  return line.length > room || line.length < name.length
    ? `[string "${line.slice(0, room)}..."]`
    : `[string "${line}"]`;
}
