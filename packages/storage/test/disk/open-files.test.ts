/** A log in a process that has run out of file descriptors. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it } from "vitest";

const OPEN_FILES_MAX = 64;
const SEGMENTS = 12;
const source = new URL("../../src/disk/writer/worker-log-writer.ts", import.meta.url).href;

/** A program that uses up all free file descriptors after each write until the log reports the shortage, and then releases them. */
const program = `
  import { closeSync, openSync } from "node:fs";
  const { openLog } = await import(${JSON.stringify(source)});
  const options = { directory: process.argv[1] + "/log", clusterId: "c", groupId: 0, segmentBytes: 65536 };
  const told = [];
  const { writer } = await openLog(options, {
    onFailure: (error) => told.push(error.message),
    onSpace: (lacks) => told.push(lacks),
  });
  const taken = [];
  const takeAll = () => {
    try {
      for (;;) taken.push(openSync("/dev/null", "r"));
    } catch (error) {
      if (error.code !== "EMFILE") throw error;
    }
  };
  const untilTold = async (count) => {
    while (told.length < count) await new Promise((resolve) => setTimeout(resolve, 5));
  };
  const data = Buffer.alloc(30000, 7);
  let durable = 0;
  let index = 0;
  const write = () => new Promise((resolve) => {
    index += 1;
    writer.submit({ hardState: null, entries: [{ index, term: 1, kind: 0, data }] }, () => {
      durable += 1;
      resolve();
    });
  });
  while (told.length === 0 && index < ${SEGMENTS * 2}) {
    takeAll();
    await Promise.race([write(), untilTold(1)]);
  }
  for (const descriptor of taken.splice(0)) closeSync(descriptor);
  await write();
  await untilTold(2);
  await new Promise((resolve) => writer.close(resolve));
  console.log(JSON.stringify({ told, isAllDurable: durable === index }));
`;

it.skipIf(process.platform === "win32")(
  "a log that runs out of file descriptors reports the shortage, waits for free descriptors, and loses no write",
  () => {
    const home = mkdtempSync(`${tmpdir()}/ferrite-open-files-`);
    try {
      const limited = `ulimit -n ${OPEN_FILES_MAX}; exec "$0" "$@"`;
      const words = [process.execPath, "--input-type=module", "-e", program, home];
      const { stdout, stderr } = spawnSync("sh", ["-c", limited, ...words], { encoding: "utf8" });
      expect(stdout, stderr).not.toBe("");
      expect(JSON.parse(stdout)).toEqual({ told: ["openFiles", null], isAllDurable: true });
    } finally {
      rmSync(home, { recursive: true });
    }
  },
);
