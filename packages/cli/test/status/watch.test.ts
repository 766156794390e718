import { describe, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { chooseStyle } from "../../src/terminal/style.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { FakeCluster, PATIENTLY } from "./fake-cluster.ts";

/** What a terminal gets, draw by draw. */
class DrawnWorld extends FakeWorld {
  readonly drawn: string[] = [];
  override readonly style = chooseStyle({}, true, 200);
  override screens = {
    output: { columns: 200, rows: 8, write: (text: string) => void this.drawn.push(text) },
    notices: null,
  };
}

function watch(world: FakeWorld, cluster: FakeCluster, ...options: string[]): Promise<number> {
  const words = ["status", ...PATIENTLY, "--port", String(cluster.port("n1")), "--watch", "1"];
  return run([...words, ...options], world);
}

describe("ferrite status --watch", () => {
  it("draws in one place, marks what changed, and leaves the last state behind", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const world = new DrawnWorld();
    const ended = watch(world, cluster);
    await expect.poll(() => world.drawn.length).toBeGreaterThanOrEqual(2);
    cluster.state("n2").applied = 99;
    await expect.poll(() => world.drawn.join("")).toContain("\u001b[7m99\u001b[27m");
    await expect.poll(() => world.drawn.at(-1)).not.toContain("\u001b[7m");
    world.fakeProcess.emit("SIGINT");
    expect(await ended).toBe(0);
    expect(world.drawn[0]).toContain("\u001b[?1049h");
    expect(world.drawn.at(-1)).toContain("\u001b[?1049l");
    for (const draw of world.drawn.slice(1, -1)) expect(draw.startsWith("\u001b[H")).toBe(true);
    expect(world.output).toContain("leader n1 (term 7)");
  });

  it("goes on with the others when the node goes away that was asked", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const world = new FakeWorld();
    const ended = watch(world, cluster);
    await expect.poll(() => world.output).toContain("healthy, leader n1");
    await cluster.stop("n1");
    await expect.poll(() => world.output).toMatch(/^n1 .*connection refused/m);
    expect(world.output).toMatch(/^n2 .*ok$/m);
    await cluster.stop("n2");
    await expect.poll(() => world.output).toMatch(/No node responds any more \(127\.0\.0\.1/);
    world.fakeProcess.emit("SIGTERM");
    expect(await ended).toBe(1);
  });

  it("prints a line for programs each time", async () => {
    const cluster = await FakeCluster.start(["n1"]);
    const world = new FakeWorld();
    const ended = watch(world, cluster, "--json");
    await expect.poll(() => world.printed.length).toBeGreaterThanOrEqual(2);
    world.fakeProcess.emit("SIGINT");
    await ended;
    for (const line of world.printed) expect(JSON.parse(line)).toMatchObject({ healthy: true });
  });

  it("shows what fits into the terminal, and says that there is more", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3", "n4", "n5"]);
    const world = new DrawnWorld();
    const ended = watch(world, cluster);
    await expect.poll(() => world.drawn.length).toBeGreaterThanOrEqual(2);
    world.fakeProcess.emit("SIGINT");
    await ended;
    expect(world.drawn[1]?.split("\r\n")).toHaveLength(8);
    expect(world.drawn[1]).toContain("(3 more lines)");
  });
});
