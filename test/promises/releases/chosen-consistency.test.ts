/** An upgrade from release 0.3.0 changes the default read consistency to `linearizable`, unless an operator has explicitly chosen `session`. */
import { expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { releasedProgram } from "./released-program.ts";

const SETTING = "default-read-consistency";

it.for([
  { source: "the Raft log", settings: {}, command: ["PING"] },
  { source: "the configuration", settings: { [SETTING]: "session" }, command: ["SAVE"] },
])(
  "an upgrade keeps the read consistency `session` if that choice is recorded in $source",
  { timeout: 300_000 },
  async ({ settings, command }) => {
    let program = releasedProgram("efd6799");
    const cluster = await TestCluster.start({ nodes: 1, settings, programOf: () => program });
    onTestFinished(() => cluster.close());
    const restart = async (): Promise<void> => {
      await cluster.end(0, "SIGKILL");
      program = FERRITE;
      cluster.spawn(0);
      await cluster.ready(0);
      await cluster.newestLevel();
    };
    const level = (): Promise<unknown> => cluster.call(0, "FERRITE.CONSISTENCY");
    expect(await cluster.call(0, "CONFIG", "SET", SETTING, "session")).toBe("OK");
    await cluster.call(0, ...command);
    await restart();
    await until("the choice is restored", async () => (await level()) === "session");
    expect(await cluster.call(0, "CONFIG", "SET", SETTING, "linearizable")).toBe("OK");
    await restart();
    expect(await level()).toBe("linearizable");
  },
);
