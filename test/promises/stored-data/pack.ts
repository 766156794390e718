import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";

/** Creates a reproducible archive. It needs GNU tar. */
export function pack(folder: string, archive: string, leftOut: readonly string[] = []): void {
  const owner = ["--owner=0", "--group=0", "--numeric-owner", "--mtime=@0", "--sort=name"];
  const without = leftOut.map((pattern) => `--exclude=./${pattern}`);
  const words = ["--format=ustar", ...owner, ...without, "-C", folder, "-cf", "-", "."];
  const tar = execFileSync("tar", words, { maxBuffer: 1024 ** 3 });
  writeFileSync(archive, execFileSync("gzip", ["-9n"], { input: tar, maxBuffer: 1024 ** 3 }));
}
