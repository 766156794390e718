/** Runs `ferrite certs` in this process. */
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

/** Returns the printed lines. @throws Error with the error output if the exit status is not 0 */
export async function certs(...args: readonly string[]): Promise<string[]> {
  const world = new FakeWorld();
  await certsIn(world, ...args);
  return world.printed;
}

/** Like `certs`, but runs in the given fake process environment (`world`), such as one with a terminal. */
export async function certsIn(world: FakeWorld, ...args: readonly string[]): Promise<void> {
  const code = await run(["certs", ...args], world);
  if (code !== 0) throw new Error(world.errors);
}
