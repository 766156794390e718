/** Prints the table of docs/concepts/gossip.md: `pnpm bench gossip`. */
import { measureConvergence } from "./measure.ts";

const SIZES = [3, 10, 30, 100];
const SEEDS = 5;

process.stdout.write(
  "| members | all know all | news has reached all | messages/s | bytes/s |\n|---:|---:|---:|---:|---:|\n",
);
for (const size of SIZES) {
  const { formedMs, spreadMs, messagesPerSecond, bytesPerSecond } = measureConvergence(size, SEEDS);
  const cells = [
    String(size),
    `${(formedMs / 1000).toFixed(2)} s`,
    `${spreadMs.toFixed(0)} ms`,
    messagesPerSecond.toFixed(1),
    bytesPerSecond.toFixed(0),
  ];
  process.stdout.write(`| ${cells.join(" | ")} |\n`);
}
