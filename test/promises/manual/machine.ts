/** A shell in isolated Linux namespaces, in which the manual's commands run verbatim (see machine.sh). */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";

export interface Answer {
  readonly exitCode: number;
  readonly output: string;
  readonly errorOutput: string;
}

const SCRIPT = join(import.meta.dirname, "machine.sh");

/** All processes in the namespaces die with the first one. */
const NAMESPACES = "--mount --propagation private --net --pid --fork --kill-child".split(" ");

/** Whether the namespaces can be created, which needs Linux and root. */
export function canHaveMachine(): boolean {
  return spawnSync("unshare", [...NAMESPACES, "true"]).status === 0;
}

export class Machine {
  readonly #child: ChildProcess;
  readonly #folder: string;
  readonly #answers: AsyncIterator<string>;
  readonly #lines: Interface;
  #errors = "";

  /** `environment` is the shell's entire environment. */
  constructor(checkout: string, environment: Readonly<Record<string, string>>) {
    this.#folder = mkdtempSync(join(tmpdir(), "ferrite-machine-"));
    const words = [...NAMESPACES, "bash", SCRIPT, this.#folder, checkout];
    this.#child = spawn("unshare", words, { env: environment, stdio: ["pipe", "pipe", "pipe"] });
    this.#child.stderr!.on("data", (bytes: Buffer) => (this.#errors += bytes.toString()));
    this.#lines = createInterface({ input: this.#child.stdout! });
    this.#answers = this.#lines[Symbol.asyncIterator]();
  }

  /** Runs a command to completion. A timeout kills the whole shell. */
  async run(command: string, timeoutMs: number): Promise<Answer> {
    this.#child.stdin!.write(`${Buffer.from(`${command}\n`).toString("base64")}\n`);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), timeoutMs);
    const answer = await this.#answers.next();
    clearTimeout(timer);
    if (answer.done === true) {
      throw new Error(`did not finish within ${timeoutMs} ms: ${command}\n${this.#errors}`);
    }
    const [exitCode = "", output = "", errorOutput = ""] = answer.value.split(" ");
    const text = (encoded: string): string => Buffer.from(encoded, "base64").toString();
    return { exitCode: Number(exitCode), output: text(output), errorOutput: text(errorOutput) };
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#child.once("close", resolve));
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      this.#child.kill("SIGKILL");
      await closed;
    }
    rmdirSync(this.#folder);
  }
}
