import { randomPort, takePort } from "../../e2e/harness/free-ports.ts";
import { BenchError } from "../errors.ts";

const ATTEMPTS = 200;

/** Returns a base port such that `base + offset` is free on 127.0.0.1 for each offset. */
export async function freePortBase(offsets: readonly number[]): Promise<number> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const base = randomPort();
    if (await allFree(offsets.map((offset) => base + offset))) {
      return base;
    }
  }
  throw new BenchError(`found no free ports in ${ATTEMPTS} attempts`);
}

async function allFree(ports: readonly number[]): Promise<boolean> {
  for (const port of ports) {
    if (!(await takePort(port))) {
      return false;
    }
  }
  return true;
}
