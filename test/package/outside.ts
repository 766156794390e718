/** A directory outside the repository, with the package as a tarball and as a git repository. */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { readManifest } from "../../scripts/package/manifest.ts";
import { repository } from "../repository/planted-tree.ts";

/**
 * Variables that `npm test` passes to its children, but that a user's shell would not have. With the log level of `npm run --silent`,
 * for example, pnpm fails without a message.
 */
const TEST_RUN_VARIABLES =
  /^(npm_(package|lifecycle|config_(local_prefix|ignore_scripts|loglevel))|FERRITE_|NODE_(OPTIONS|ENV)$|VITEST|INIT_CWD|CI$)/i;

export interface Output {
  readonly stdout: string;
  readonly stderr: string;
}

export class Outside {
  readonly root: string = mkdtempSync(join(tmpdir(), "outside-"));
  readonly #environment: NodeJS.ProcessEnv;

  constructor() {
    const kept = Object.entries(process.env).filter(([name]) => !TEST_RUN_VARIABLES.test(name));
    const tools = [dirname(process.execPath), join(repository, "toolchain/node_modules/.bin")];
    const path = [...tools, process.env["PATH"]].join(delimiter);
    this.#environment = { ...Object.fromEntries(kept), PATH: path, NO_COLOR: "1" };
  }

  /** Creates an empty folder. */
  folder(name: string): string {
    const path = join(this.root, name);
    mkdirSync(path);
    return path;
  }

  /** Runs a program. Rejects with its output if it fails. */
  run(folder: string, program: string, ...args: readonly string[]): Promise<Output> {
    return promisify(execFile)(program, args, { cwd: folder, env: this.#environment });
  }

  /** Runs a program that must fail, and returns its stdout and stderr. */
  async refusal(folder: string, program: string, ...args: readonly string[]): Promise<string> {
    try {
      const { stdout } = await this.run(folder, program, ...args);
      throw new Error(`${program} ${args.join(" ")} succeeded, but should have failed:\n${stdout}`);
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

  /** Builds the `.tgz` from the compiled output, as `npm run package` does. */
  async pack(): Promise<string> {
    await this.run(repository, process.execPath, "scripts/package/build.ts");
    await this.run(repository, "npm", "pack", "--ignore-scripts", "--pack-destination", this.root);
    const { name, version } = readManifest(repository);
    return join(this.root, `${name}-${version}.tgz`);
  }

  /** Commits the working tree, with uncommitted changes, to a separate repository. Returns its URL and the commit. */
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
