/** The systemd unit in deploy/systemd matches the node's behaviour. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { SETTINGS } from "@ferrite/node/config";
import { STOP_TIMEOUT_MS } from "../../src/start/start-node.ts";

const UNIT = new URL("../../../../deploy/systemd/ferrite.service", import.meta.url);
const settings = new Map(
  readFileSync(UNIT, "utf8")
    .split("\n")
    .filter((line) => /^[A-Z]\w*=/.test(line))
    .map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]),
);

it("the systemd unit accepts notifications from a child process of the node, such as systemd-notify", () => {
  expect(settings.get("Type")).toBe("notify");
  expect(settings.get("NotifyAccess")).toBe("all");
});

it("the systemd unit has a stop timeout longer than the node's longest shutdown with default settings", () => {
  const longestMs = Number(SETTINGS.shutdownDelayMs.defaultText) + STOP_TIMEOUT_MS;
  expect(Number(settings.get("TimeoutStopSec")) * 1000).toBeGreaterThan(longestMs);
});
