import type { Measurement, Round, Row, Side } from "./rows/row.ts";
import type { PeerSet } from "./peers/peer-set.ts";
import type { BenchSettings } from "./settings.ts";
import { median } from "./statistics.ts";
import { PeerSwitch } from "./peer-switch.ts";

export interface RoundResult {
  readonly ours: Measurement;
  readonly theirs: Measurement;
  readonly ratio: number;
}

export interface RowResult {
  readonly id: string;
  readonly title: string;
  readonly unit: string;
  readonly oursLabel: string;
  readonly theirsLabel: string;
  readonly oursMedian: number;
  readonly theirsMedian: number;
  readonly ratioMedian: number;
  readonly ratioMin: number;
  readonly ratioMax: number;
  readonly floor: number;
  readonly goal: number;
  readonly floorReached: boolean;
  /** The failures that `Row.fault` reported in all rounds. */
  readonly faults: readonly string[];
  readonly rounds: readonly RoundResult[];
}

/**
 * Measures both sides of a row in alternating rounds. Ratios are taken per round, because a slow phase of the machine
 * affects both sides, and the median drops outliers.
 */
export async function measureRow(
  row: Row,
  peers: PeerSet,
  settings: BenchSettings,
  onRound: (result: RoundResult, number: number) => void,
): Promise<RowResult> {
  await peers.stopAllBut([row.ours.peer, row.theirs.peer]);
  const rounds: RoundResult[] = [];
  const count = row.once ? 1 : settings.rounds;
  // Rounds with negative numbers warm up the servers and are not counted.
  const first = row.once ? 0 : -settings.uncountedRounds;
  const peerSwitch = new PeerSwitch(settings);
  const measure = async (side: Side, round: Round): Promise<Measurement> => {
    await peerSwitch.begin(side.peer);
    return side.measure(round);
  };
  for (let number = first; number < count; number++) {
    const round = { peers, settings, number };
    let ours: Measurement;
    let theirs: Measurement;
    // Alternate the order, so that neither side always runs first.
    if (number % 2 === 0) {
      ours = await measure(row.ours, round);
      theirs = await measure(row.theirs, round);
    } else {
      theirs = await measure(row.theirs, round);
      ours = await measure(row.ours, round);
    }
    if (number < 0) continue;
    const result = { ours, theirs, ratio: ours.value / theirs.value };
    rounds.push(result);
    onRound(result, number);
  }
  return summarize(row, rounds);
}

function summarize(row: Row, rounds: readonly RoundResult[]): RowResult {
  const ratios = rounds.map((round) => round.ratio);
  const ratioMedian = median(ratios);
  return {
    id: row.id,
    title: row.title,
    unit: row.unit,
    oursLabel: row.ours.label,
    theirsLabel: row.theirs.label,
    oursMedian: median(rounds.map((round) => round.ours.value)),
    theirsMedian: median(rounds.map((round) => round.theirs.value)),
    ratioMedian,
    ratioMin: Math.min(...ratios),
    ratioMax: Math.max(...ratios),
    floor: row.floor,
    goal: row.goal,
    faults: rounds.flatMap((round) => row.fault?.(round.ours) ?? []),
    floorReached: row.moreIsBetter ? ratioMedian >= row.floor : ratioMedian <= row.floor,
    rounds,
  };
}
