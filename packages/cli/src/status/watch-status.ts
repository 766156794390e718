/** `ferrite status --watch`: the same again and again, whichever nodes come and go meanwhile. */
import { CliError } from "../errors.ts";
import { pause, stopSignal, untilStopped } from "../stop-signal.ts";
import type { Style, World, Screen } from "../world.ts";
import { askCluster, type AskedNode } from "./ask-cluster.ts";
import type { ClusterReport } from "./cluster-report.ts";
import { statusLines } from "./render-status.ts";

export interface WatchOptions {
  readonly intervalMs: number;
  /** A report in each line, for programs. */
  readonly json: boolean;
}

/** What is known at the moment. */
interface View {
  readonly report: ClusterReport | null;
  /** The one before: what differs is marked. */
  readonly previous: ClusterReport | null;
  /** Why there is nothing newer, or null. */
  readonly problem: string | null;
}

/**
 * Until SIGINT or SIGTERM. Resolves with the last report; null when there was none.
 * @throws CliError when nobody answers at the beginning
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
  // The page with all of it is gone; what was last is worth keeping.
  if (live !== null) for (const line of statusLines(report, world.style)) world.print(line);
  return view.problem === null ? report : null;
}

/** The first that answers; why nobody does. */
async function askAny(
  world: World,
  nodes: readonly AskedNode[],
): Promise<Awaited<ReturnType<typeof askCluster>> | string> {
  let problem = "";
  for (const node of nodes) {
    try {
      const answer = await askCluster(world, node);
      // Those that answer no more stay in mind: they may come back when the others go.
      const known = new Set(answer.nodes.map(placeOf));
      const others = nodes.filter((each) => !known.has(placeOf(each)));
      return { ...answer, nodes: [...answer.nodes, ...others] };
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      problem ||= error.message;
    }
  }
  return problem;
}

function placeOf({ address }: AskedNode): string {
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

/** Another page than the one with what was typed before; no cursor; lines that are too long end at the edge. */
const BEGIN = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const END = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const HOME = "\u001b[H";
const CLEAR_LINE = "\u001b[K";
const CLEAR_BELOW = "\u001b[J";

/** Takes the whole terminal for what changes, and gives it back as it was. */
class LiveScreen {
  readonly #screen: Screen;

  constructor(screen: Screen) {
    this.#screen = screen;
    screen.write(BEGIN);
  }

  /** In the place of what was there: in one piece, and without clearing first, so that nothing flickers. */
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
