/** Shows the state of a long import: as a line that is redrawn on a terminal, and otherwise as a log line now and then. */
import { ProgressLine } from "../../terminal/progress-line.ts";
import type { World } from "../../world.ts";

const REDRAW_INTERVAL_MS = 250;
const LOG_INTERVAL_MS = 10_000;

export class StatusLine {
  readonly #world: World;
  readonly #line: ProgressLine;
  readonly #timer: NodeJS.Timeout | undefined;
  #status: (() => string) | null = null;

  /** Without `isLogged`, nothing but notices is written to a file or a pipe. The caller must dispose of the result. */
  constructor(world: World, isLogged: boolean) {
    this.#world = world;
    this.#line = new ProgressLine(world.screens.notices);
    if (world.screens.notices !== null) {
      this.#timer = setInterval(() => this.#draw(), REDRAW_INTERVAL_MS);
    } else if (isLogged) {
      this.#timer = setInterval(() => this.#log(), LOG_INTERVAL_MS);
    }
  }

  show(status: () => string): void {
    this.#line.clear();
    this.#status = status;
  }

  /** Like `show`, for a step that draws its own progress bar on a terminal. */
  log(status: () => string): void {
    this.#line.clear();
    this.#status = this.#world.screens.notices === null ? status : null;
  }

  readonly notify = (text: string): void => {
    this.#line.clear();
    this.#world.complain(`ferrite: ${text}`);
  };

  /** Removes the line from the terminal until it is next drawn. */
  clear(): void {
    this.#line.clear();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#line.clear();
  }

  #draw(): void {
    if (this.#status !== null) this.#line.draw(this.#status);
  }

  #log(): void {
    if (this.#status !== null) this.notify(this.#status());
  }
}
