/** `systemd-notify` receives the message, but none of the node's secrets. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { systemdNotify } from "../../src/start/service-manager.ts";

it("systemdNotify passes the status variables and NOTIFY_SOCKET to systemd-notify, but not the node's secrets", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-notify-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const recorded = join(folder, "heard");
  const script = `#!/bin/sh\nprintf '%s\\n' "$@" > '${recorded}'\nenv >> '${recorded}'\n`;
  writeFileSync(join(folder, "systemd-notify"), script, { mode: 0o755 });
  const environment = {
    PATH: `${folder}:${process.env["PATH"]}`,
    NOTIFY_SOCKET: "/run/systemd/notify",
    FERRITE_REQUIREPASS: "made-up-secret",
  };
  await systemdNotify(["READY=1", "STATUS=serving clients, leader"], environment);
  const lines = readFileSync(recorded, "utf8").split("\n");
  expect(lines.slice(0, 2)).toEqual(["READY=1", "STATUS=serving clients, leader"]);
  expect(lines).toContain("NOTIFY_SOCKET=/run/systemd/notify");
  expect(lines.join()).not.toContain("made-up-secret");
});

it("systemdNotify rejects if systemd-notify is not installed", async () => {
  const nowhere = { PATH: "/nowhere", NOTIFY_SOCKET: "/run/systemd/notify" };
  await expect(systemdNotify(["READY=1"], nowhere)).rejects.toThrow("ENOENT");
});
