import { getuid } from "node:process";
import { describe, expect, it } from "vitest";
import { CertificateError } from "../../../src/platform/tls/errors.ts";
import { BAD_FILES, UNREADABLE, type BadFiles } from "./bad-files.ts";
import { HALF_WRITTEN_PAUSES_MS } from "../../../src/platform/tls/limits.ts";
import { makeList } from "./certificate-maker.ts";
import { CredentialWorld } from "./credential-world.ts";

const MATRIX: readonly BadFiles[] = getuid?.() === 0 ? BAD_FILES : [...BAD_FILES, UNREADABLE];

async function failureOf(work: Promise<unknown>): Promise<CertificateError> {
  const error = await work.then(
    () => null,
    (reason: unknown) => reason,
  );
  if (error instanceof CertificateError) return error;
  throw new Error(`no CertificateError but ${String(error)}`);
}

describe("Startup with invalid TLS files (S33)", () => {
  it.each(MATRIX)(
    "fails and reports the cause in this case: $what",
    async ({ code, expectedMessage, corrupt, files }) => {
      const world = new CredentialWorld();
      const given = files?.(world) ?? world.files;
      corrupt(world);
      const error = await failureOf(world.open("peers", { files: given }));
      expect(error.code).toBe(code);
      expect(error.message).toMatch(expectedMessage);
      // The message names the setting and the file.
      expect(error.message).toMatch(/peer-tls-[a-z-]+ /);
      expect(error.message).toContain(world.directory);
      expect(error.message).not.toContain("correct horse");
    },
  );

  it("reports all problems at once", async () => {
    const world = new CredentialWorld();
    world.write("node.crt", "");
    world.write("ca.crt", "");
    const error = await failureOf(world.open());
    expect(error.problems.map(({ code }) => code)).toEqual(["empty", "empty"]);
    expect(error.message).toContain("node.crt");
    expect(error.message).toContain("ca.crt");
  });
});

describe("A reload of invalid TLS files (S33)", () => {
  // One case is skipped: its path is invalid from startup, so the credentials never open and cannot be reloaded.
  const reloadable = MATRIX.filter(({ what }) => !what.startsWith("a file where a directory"));

  it.each(reloadable)(
    "keeps the old certificate and key, and reports the failure once, in this case: $what",
    async (bad) => {
      const world = new CredentialWorld();
      const files = bad.files?.(world) ?? world.files;
      if (files.crlFile !== null) world.write("list.crl", makeList(world.authority));
      const credentials = await world.open("peers", { files });
      const before = credentials.current();
      bad.corrupt(world);

      const outcome = await skipPauses(world, credentials.reload("file"));
      expect(outcome).toMatchObject({ result: "refused" });
      expect(credentials.current()).toBe(before);
      const { refused, reloads } = credentials.health();
      expect(refused?.text).toMatch(bad.expectedMessage);
      expect(reloads.refused).toBe(1);
      expect(world.eventsOf("refused")).toHaveLength(1);
      expect(world.alarms).toHaveLength(1);

      await skipPauses(world, credentials.reload("interval"));
      expect(world.eventsOf("refused")).toHaveLength(1);
      expect(world.alarms).toHaveLength(1);
    },
  );
});

/** Waits for `work`, and advances the fake clock past each pause that a reload makes before it retries a possibly half-written file. */
async function skipPauses<T>(world: CredentialWorld, work: Promise<T>): Promise<T> {
  let isDone = false;
  const done = work.finally(() => {
    isDone = true;
  });
  for (const pauseMs of HALF_WRITTEN_PAUSES_MS) {
    await Promise.race([done, world.clock.untilWaiting(pauseMs)]);
    if (isDone) break;
    world.clock.advance(pauseMs);
  }
  return done;
}
