import { MemoryHub } from "./support/memory-network.ts";
import { describeNetwork } from "./support/network-conformance.ts";
import { seededRandom } from "./support/seeded-random.ts";
import { VirtualClock } from "./support/virtual-clock.ts";

describeNetwork("in memory", () => {
  const clock = new VirtualClock();
  const hub = new MemoryHub({ clock, random: seededRandom(1) });
  return {
    open: (events) => Promise.resolve({ network: hub.open(events), address: "127.0.0.1:1" }),
    until: (condition) => Promise.resolve(clock.runUntil(condition, 10_000)),
    pass: () => {
      clock.run(1000);
      return Promise.resolve();
    },
    close: () => Promise.resolve(),
  };
});
