/**
 * Prints the CPU time of each node of an idle cluster. Needs a build.
 *
 *   pnpm bench idle [--seconds N] [--settle N] [--set name=value]...
 */
import { parseArgs } from "node:util";
import { measureIdleNodes } from "./measure.ts";

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "30" },
    settle: { type: "string", default: "60" },
    set: { type: "string", multiple: true, default: [] },
  },
});

const nodes = await measureIdleNodes({
  seconds: Number(values.seconds),
  settleSeconds: Number(values.settle),
  settings: Object.fromEntries(
    values.set.map((text) => [text.slice(0, text.indexOf("=")), text.slice(text.indexOf("=") + 1)]),
  ),
});
for (const { name, leads, corePercent, wakesPerSecond } of nodes) {
  const role = leads ? "leader  " : "follower";
  process.stdout.write(
    `${name}  ${role}  ${corePercent.toFixed(2)} % of a core  ${wakesPerSecond.toFixed(0)} wakes/s\n`,
  );
}
