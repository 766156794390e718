/** A progress line on a terminal. It is erased when the work ends, and never written to a file or pipe. */
import type { Screen } from "../world.ts";
import { CLEAR_LINE } from "./screen.ts";

const INTERVAL_MS = 200;
const BAR_COLUMNS = 20;
const UNITS = ["B", "KB", "MB", "GB", "TB"];

export interface Progress {
  readonly doneBytes: number;
  /** Null if the total is unknown. */
  readonly totalBytes: number | null;
  /** Text after the bar, such as the number of keys. */
  readonly note: string;
}

export class ProgressLine {
  readonly #screen: Screen | null;
  readonly #nowMs: () => number;
  readonly #beganMs: number;
  #drawnMs = -Infinity;
  #isDrawn = false;

  /** `screen` is usually `world.screens.notices`, because standard output may be redirected. */
  constructor(screen: Screen | null, nowMs: () => number = () => performance.now()) {
    this.#screen = screen;
    this.#nowMs = nowMs;
    this.#beganMs = nowMs();
  }

  /** Rate-limited, so frequent calls are cheap. */
  show(progress: () => Progress): void {
    this.draw((elapsedMs) => progressText(progress(), elapsedMs));
  }

  /** Like `show`, for work that is not measured in bytes. */
  draw(textOf: (elapsedMs: number) => string): void {
    const nowMs = this.#nowMs();
    if (this.#screen === null || nowMs - this.#drawnMs < INTERVAL_MS) return;
    this.#drawnMs = nowMs;
    this.#isDrawn = true;
    const text = textOf(nowMs - this.#beganMs);
    this.#screen.write(`${CLEAR_LINE}${text.slice(0, this.#screen.columns - 1)}`);
  }

  [Symbol.dispose](): void {
    this.clear();
  }

  /** Call this before any other output. */
  clear(): void {
    if (this.#isDrawn) this.#screen?.write(CLEAR_LINE);
    this.#isDrawn = false;
  }
}

export function progressText({ doneBytes, totalBytes, note }: Progress, elapsedMs: number): string {
  const rate = `${bytesText((doneBytes / Math.max(elapsedMs, 1)) * 1000)}/s`;
  if (totalBytes === null || totalBytes === 0) return `${bytesText(doneBytes)}  ${rate}  ${note}`;
  const part = Math.min(1, doneBytes / totalBytes);
  const left = part === 0 ? "" : `  ${timeText((elapsedMs / part) * (1 - part))} left`;
  return `${barText(part)}  ${bytesText(doneBytes)} of ${bytesText(totalBytes)}  ${rate}${left}  ${note}`;
}

/** `part` is from 0 to 1. */
export function barText(part: number): string {
  const filled = Math.floor(part * BAR_COLUMNS);
  const percent = `${Math.floor(part * 100)}%`.padStart(4);
  return `[${"#".repeat(filled)}${".".repeat(BAR_COLUMNS - filled)}] ${percent}`;
}

export function bytesText(bytes: number): string {
  const step = Math.min(UNITS.length - 1, bytes < 1000 ? 0 : Math.floor(Math.log10(bytes) / 3));
  const value = bytes / 1000 ** step;
  return `${step === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${UNITS[step]}`;
}

function timeText(durationMs: number): string {
  const seconds = Math.ceil(durationMs / 1000);
  const minutes = Math.floor(seconds / 60);
  return `${minutes}:${String(seconds % 60).padStart(2, "0")}`;
}
