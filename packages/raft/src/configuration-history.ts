/**
 * The configurations in the log, by index. A configuration takes effect when it is appended, committed or not (paper, section 6), so
 * truncating the log must restore the previous one.
 */
import { emptyConfiguration } from "./configuration.ts";
import { invariant } from "./errors.ts";
import type { Configuration, Index } from "./types.ts";

interface Step {
  readonly index: Index;
  readonly configuration: Configuration;
}

export class ConfigurationHistory {
  /** Oldest first and never empty. The first is the snapshot's configuration, and the last is the current one. */
  #steps: Step[];

  constructor(index: Index, configuration: Configuration) {
    this.#steps = [{ index, configuration }];
  }

  current(): Configuration {
    return this.#steps.at(-1)?.configuration ?? emptyConfiguration;
  }

  /** The index at which the current configuration was appended. */
  currentIndex(): Index {
    return this.#steps.at(-1)?.index ?? 0;
  }

  /** The configuration in effect at `index`, which a snapshot at that index must record. */
  at(index: Index): Configuration {
    const step = this.#steps.findLast((candidate) => candidate.index <= index);
    invariant(step !== undefined, "logIndexOutOfRange", "no configuration is known that far back");
    return step.configuration;
  }

  record(index: Index, configuration: Configuration): void {
    invariant(index > this.currentIndex(), "logGap", "a configuration behind the one in force");
    this.#steps.push({ index, configuration });
  }

  /** Reverts the configurations that were appended at or after `index`. */
  cutFrom(index: Index): void {
    while (this.#steps.length > 1 && this.currentIndex() >= index) {
      this.#steps.pop();
    }
  }

  /** Drops the configurations that apply only before `index`. */
  compactTo(index: Index): void {
    let keepFrom = 0;
    while ((this.#steps[keepFrom + 1]?.index ?? Infinity) <= index) {
      keepFrom += 1;
    }
    this.#steps = this.#steps.slice(keepFrom);
  }

  /** Called when a snapshot replaces the log. */
  reset(index: Index, configuration: Configuration): void {
    this.#steps = [{ index, configuration }];
  }
}
