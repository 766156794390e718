/** Provides `ferrite` as a shell command, as an installation would. */
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";

/** Writes a `ferrite` wrapper into `folder`. Returns a PATH that finds it and the current Node.js first. */
export function pathWithFerrite(folder: string, program: string): string {
  mkdirSync(folder, { recursive: true });
  const script = `#!/bin/sh\nexec '${process.execPath}' '${program}' "$@"\n`;
  writeFileSync(join(folder, "ferrite"), script, { mode: 0o755 });
  return [folder, dirname(process.execPath), process.env["PATH"] ?? ""].join(delimiter);
}
