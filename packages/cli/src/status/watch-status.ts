/** `ferrite status --watch`: refreshes the status, and fails over between nodes. */
import { CliError, expected } from "../errors.ts";
import { pause, stopSignal, untilStopped } from "../stop-signal.ts";
import type { Style, World, Screen } from "../world.ts";
import { askCluster, type AskedNode, type ClusterAnswer } from "./ask-cluster.ts";
import type { ClusterReport } from "./cluster-report.ts";
import { statusLines } from "./render-status.ts";

export interface WatchOptions {
  readonly intervalMs: number;
  /** Print one JSON report per line. */
  readonly json: boolean;
}

interface View {
  readonly report: ClusterReport | null;
  /** The previous report, against which changes are highlighted. */
  readonly previous: ClusterReport | null;
  /** Why the report could not be refreshed, or null. */
  readonly problem: string | null;
}

/**
 * Runs until SIGINT or SIGTERM. Resolves with the last report, or with null if the last refresh failed.
 * @throws CliError if the first query fails
 */
export async function watchStatus(
  world: World,
  asked: AskedNode,
  options: WatchOptions,
): Promise<ClusterReport | null> {
  const stop = stopSignal(world);
  let { report, nodes } = await askCluster(world, asked);
  let view: View = { report, previous: null, problem: null };
  const screen = options.json ? null : world.screens.output;
  const live = screen === null ? null : new LiveScreen(screen);
  const show = (): void => {
    const columns = screen?.columns ?? world.style.columns;
    const style = { ...world.style, columns };
    if (live !== null) live.draw(viewLines(view, style, options));
    else if (options.json) world.print(JSON.stringify({ time: now(), ...jsonOf(view) }));
    else for (const line of [...viewLines(view, style, options), ""]) world.print(line);
  };
  try {
    for (;;) {
      show();
      await pause(options.intervalMs, stop);
      const answer = await untilStopped(askAny(world, nodes), stop);
      if (answer === null) break;
      if (typeof answer === "string") {
        view = { ...view, previous: view.report, problem: answer };
        continue;
      }
      ({ report, nodes } = answer);
      view = { report, previous: view.report, problem: null };
    }
  } finally {
    live?.close();
  }
  // Leaving the alternate screen has erased the report, so print it once more.
  if (live !== null) for (const line of statusLines(report, world.style)) world.print(line);
  return view.problem === null ? report : null;
}

/** Returns the result from the first node that replies, or the first error if none does. */
async function askAny(world: World, nodes: readonly AskedNode[]): Promise<ClusterAnswer | string> {
  let problem = "";
  for (const node of nodes) {
    const answer = await askCluster(world, node).catch(expected);
    if (answer instanceof CliError) {
      problem ||= answer.message;
      continue;
    }
    // Remember nodes that are no longer listed, because they may return when the others fail.
    const known = new Set(answer.nodes.map(addressKey));
    const others = nodes.filter((each) => !known.has(addressKey(each)));
    return { ...answer, nodes: [...answer.nodes, ...others] };
  }
  return problem;
}

function addressKey({ address }: AskedNode): string {
  return `${address.host} ${address.port}`;
}

function viewLines(
  { report, previous, problem }: View,
  style: Style,
  options: WatchOptions,
): string[] {
  const seconds = options.intervalMs / 1000;
  const head = style.dim(`${now()}, every ${seconds} s; press Ctrl-C to quit`);
  const lines = report === null ? [] : statusLines(report, style, previous);
  if (problem === null) return [head, "", ...lines];
  return [head, style.bad(`No node responds any more (${problem}). Last known state:`), ...lines];
}

function jsonOf({ report, problem }: View): object {
  return problem === null ? { ...report } : { healthy: false, problems: [problem] };
}

function now(): string {
  return new Date().toISOString().replace(/\.\d+Z$/, "Z");
}

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const BEGIN = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const END = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const HOME = "\u001b[H";
const CLEAR_LINE = "\u001b[K";
const CLEAR_BELOW = "\u001b[J";

/** Draws on the terminal's alternate screen, and restores the terminal when closed. */
class LiveScreen {
  readonly #screen: Screen;

  constructor(screen: Screen) {
    this.#screen = screen;
    screen.write(BEGIN);
  }

  /** Overwrites the screen in one write and without clearing it first, to avoid flicker. */
  draw(lines: readonly string[]): void {
    const { rows } = this.#screen;
    const more = lines.length - rows;
    const fitting = more > 0 ? [...lines.slice(0, rows - 1), `(${more + 1} more lines)`] : lines;
    const text = fitting.map((line) => `${line}${CLEAR_LINE}`).join("\r\n");
    this.#screen.write(`${HOME}${text}${CLEAR_BELOW}`);
  }

  close(): void {
    this.#screen.write(END);
  }
}
