import { describe, expect, it } from "vitest";
import { run } from "../../src/program.ts";
import { chooseStyle } from "../../src/terminal/screen.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { FakeCluster, PATIENTLY } from "./fake-cluster.ts";

/** Records each write to the terminal. */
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
  it("redraws in place, highlights changes, and prints the last state on exit", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const world = new DrawnWorld();
    const exited = watch(world, cluster);
    await expect.poll(() => world.drawn.length).toBeGreaterThanOrEqual(2);
    cluster.state("n2").applied = 99;
    await expect.poll(() => world.drawn.join("")).toContain("\u001b[7m99\u001b[27m");
    await expect.poll(() => world.drawn.at(-1)).not.toContain("\u001b[7m");
    world.fakeProcess.emit("SIGINT");
    expect(await exited).toBe(0);
    expect(world.drawn[0]).toContain("\u001b[?1049h");
    expect(world.drawn.at(-1)).toContain("\u001b[?1049l");
    for (const draw of world.drawn.slice(1, -1)) expect(draw.startsWith("\u001b[H")).toBe(true);
    expect(world.output).toContain("leader n1 (term 7)");
  });

  it("continues with the other nodes when the contacted node goes down", async () => {
    const cluster = await FakeCluster.start(["n1", "n2"]);
    const world = new FakeWorld();
    const exited = watch(world, cluster);
    await expect.poll(() => world.output).toContain("healthy, leader n1");
    await cluster.stop("n1");
    await expect.poll(() => world.output).toMatch(/^n1 .*connection refused/m);
    expect(world.output).toMatch(/^n2 .*ok$/m);
    await cluster.stop("n2");
    await expect.poll(() => world.output).toMatch(/No node responds any more \(127\.0\.0\.1/);
    world.fakeProcess.emit("SIGTERM");
    expect(await exited).toBe(1);
  });

  it("prints one JSON line per refresh with --json", async () => {
    const cluster = await FakeCluster.start(["n1"]);
    const world = new FakeWorld();
    const exited = watch(world, cluster, "--json");
    await expect.poll(() => world.printed.length).toBeGreaterThanOrEqual(2);
    world.fakeProcess.emit("SIGINT");
    await exited;
    for (const line of world.printed) expect(JSON.parse(line)).toMatchObject({ healthy: true });
  });

  it("truncates the output to the terminal height, and counts the omitted lines", async () => {
    const cluster = await FakeCluster.start(["n1", "n2", "n3", "n4", "n5"]);
    const world = new DrawnWorld();
    const exited = watch(world, cluster);
    await expect.poll(() => world.drawn.length).toBeGreaterThanOrEqual(2);
    world.fakeProcess.emit("SIGINT");
    await exited;
    expect(world.drawn[1]?.split("\r\n")).toHaveLength(8);
    expect(world.drawn[1]).toContain("(3 more lines)");
  });
});
