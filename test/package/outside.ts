/** A place outside the repository, with the package in the two forms in which others get it. */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { readManifest } from "../../scripts/package/manifest.mjs";
import { repository } from "../repository/planted-tree.ts";

const PNPM = join(repository, "toolchain/node_modules/pnpm/bin/pnpm.mjs");

/**
 * What `npm test` tells its own children of this repository, and no stranger's shell knows. With the log level of
 * `npm run --silent` pnpm refuses without a word.
 */
const OF_THIS_RUN =
  /^(npm_(package|lifecycle|config_(local_prefix|ignore_scripts|loglevel))|FERRITE_|NODE_(OPTIONS|ENV)$|VITEST|INIT_CWD|CI$)/i;

export interface Output {
  readonly stdout: string;
  readonly stderr: string;
}

export class Outside {
  readonly root: string = mkdtempSync(join(tmpdir(), "outside-"));
  readonly #environment: NodeJS.ProcessEnv;

  constructor() {
    const kept = Object.entries(process.env).filter(([name]) => !OF_THIS_RUN.test(name));
    const tools = [dirname(process.execPath), join(repository, "toolchain/node_modules/.bin")];
    const path = [...tools, process.env["PATH"]].join(delimiter);
    this.#environment = { ...Object.fromEntries(kept), PATH: path, NO_COLOR: "1" };
  }

  /** An empty folder. */
  folder(name: string): string {
    const path = join(this.root, name);
    mkdirSync(path);
    return path;
  }

  /** Rejects with what the program printed when it fails. */
  run(folder: string, program: string, ...args: readonly string[]): Promise<Output> {
    return promisify(execFile)(program, args, { cwd: folder, env: this.#environment });
  }

  /** What a program printed, in either stream, before it failed. */
  async refusal(folder: string, program: string, ...args: readonly string[]): Promise<string> {
    try {
      const { stdout } = await this.run(folder, program, ...args);
      throw new Error(`${program} ${args.join(" ")} did what it was to refuse:\n${stdout}`);
    } catch (error) {
      if (!(error instanceof Error && "stdout" in error && "stderr" in error)) throw error;
      return `${String(error.stdout)}${String(error.stderr)}`;
    }
  }

  /** The binary of another Node.js release. */
  async node(version: string): Promise<string> {
    const folder = this.folder(`node-${version}`);
    const name = `node-${process.platform}-${process.arch}`;
    await this.run(
      folder,
      "npm",
      "install",
      "--prefix",
      folder,
      "--ignore-scripts",
      `${name}@${version}`,
    );
    return join(folder, "node_modules", name, "bin/node");
  }

  /** The `.tgz`, as `npm run package` makes it from what is compiled. */
  async pack(): Promise<string> {
    await this.run(repository, process.execPath, "scripts/package/build.mjs");
    await this.run(repository, process.execPath, PNPM, "pack", "--pack-destination", this.root);
    const { name, version } = readManifest(repository);
    return join(this.root, `${name}-${version}.tgz`);
  }

  /** A git address of the tree as it is now, committed or not, and the commit that has it. */
  async publish(): Promise<{ readonly address: string; readonly commit: string }> {
    const store = join(this.root, "ferrite.git");
    const git = (...args: readonly string[]): Promise<Output> =>
      this.run(repository, "git", `--git-dir=${store}`, `--work-tree=${repository}`, ...args);
    await git("init", "--quiet");
    await git("add", "--all");
    const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
    await git(...author, "commit", "--quiet", "--message=The tree as it is");
    const { stdout } = await git("rev-parse", "HEAD");
    return { address: `git+file://${store}`, commit: stdout.trim() };
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
