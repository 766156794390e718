/**
 * Prints a histogram of how long clients of the other nodes cannot write when the leader fails. Needs a build.
 *
 *   pnpm bench failover [--end SIGTERM|SIGKILL|SIGSTOP] [--rounds N] [--clients N] [--rest MS] [--set name=value]...
 *
 * Exits with 0 if no client saw an error, 1 if one did, and 2 for invalid arguments.
 */
import { parseArgs } from "node:util";
import { renderHistogram } from "./histogram.ts";
import { ENDS, measureGaps, type GapOptions } from "./measure.ts";

const USAGE = `usage: pnpm bench failover [options]
  --end SIGNAL       the signal for the leader: ${ENDS.join(", ")} (default SIGTERM)
  --rounds N         number of failovers (default 20)
  --clients N        connections to each of the other nodes (default 2)
  --rest MS          pause before each round (default 3000)
  --set name=value   a setting of all nodes; may be repeated. gossip-port=no: without pings`;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Prints the reason and returns null for invalid arguments. */
function optionsOf(words: readonly string[]): GapOptions | null {
  try {
    const { values } = parseArgs({
      args: [...words],
      options: {
        end: { type: "string", default: "SIGTERM" },
        rounds: { type: "string", default: "20" },
        clients: { type: "string", default: "2" },
        rest: { type: "string", default: "3000" },
        set: { type: "string", multiple: true, default: [] },
      },
    });
    const end = ENDS.find((each) => each === values.end);
    if (end === undefined) throw new Error(`--end is one of ${ENDS.join(", ")}`);
    return {
      end,
      rounds: countOf("rounds", values.rounds),
      clientsPerNode: countOf("clients", values.clients),
      restMs: countOf("rest", values.rest),
      settings: Object.fromEntries(values.set.map(settingOf)),
    };
  } catch (error) {
    print(`${(error as Error).message}\n${USAGE}`);
    return null;
  }
}

function countOf(name: string, text: string): number {
  const count = Number(text);
  if (Number.isInteger(count) && count > 0) return count;
  throw new Error(`--${name} takes a whole number above 0, not "${text}"`);
}

function settingOf(text: string): readonly [string, string] {
  const at = text.indexOf("=");
  if (at < 1) throw new Error(`--set takes name=value, not "${text}"`);
  return [text.slice(0, at), text.slice(at + 1)];
}

async function run(options: GapOptions): Promise<number> {
  const rounds = await measureGaps(options, ({ gapMs, errors }) => {
    print([`${gapMs.toFixed(1)} ms`, ...errors].join("; "));
  });
  const errors = rounds.flatMap((round) => round.errors);
  print(`\n${options.end} to the leader, writes through the other nodes:`);
  print(renderHistogram(rounds.map(({ gapMs }) => gapMs)));
  print(`${errors.length} errors`);
  return errors.length === 0 ? 0 : 1;
}

const options = optionsOf(process.argv.slice(2));
process.exitCode = options === null ? 2 : await run(options);
