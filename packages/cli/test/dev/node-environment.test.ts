import { expect, it } from "vitest";
import { nodeEnvironment } from "../../src/dev/dev-command.ts";
import { startDev } from "./started-dev.ts";

it("ferrite dev passes environment variables that apply to all nodes on to them, and lists per-node, overridden and misspelled variables as ignored", () => {
  const shared = { LANG: "C", FERRITE_AUTH_TOKEN: "t", FERRITE_TLS_AUTH_CLIENTS: "yes" };
  const ignored = [
    "FERRITE_AUTH_TOKN",
    "FERRITE_CONFIG",
    "FERRITE_DIR",
    "FERRITE_HTTP_PORT",
    "FERRITE_MAXMEMORY",
    "FERRITE_PEERS",
    "FERRITE_PEER_TLS_KEY_FILE",
    "TLS_CA_FILE",
    "ferrite_requirepass",
  ];
  const others = Object.fromEntries(ignored.map((name) => [name, "1"]));
  const given = { ...shared, ...others, FERRITE_SENTINEL_PORT: "26379", FERRITE_PORT: "" };
  expect(nodeEnvironment(given, [{ name: "maxmemory", value: "1gb", flag: "--set" }])).toEqual({
    environment: shared,
    ports: [{ name: "sentinel-port", value: "26379", flag: "FERRITE_SENTINEL_PORT" }],
    ignored,
  });
});

it("ferrite dev reports ignored environment variables and invalid values before it starts any node", async () => {
  const dev = await startDev({ FERRITE_NODE_NAME: "mine", FERRITE_MAXMEMORY: "plenty" });
  expect(await dev.exited).not.toBe(0);
  expect(dev.output()).toContain("ignoring FERRITE_NODE_NAME.");
  expect(dev.output()).toContain("FERRITE_MAXMEMORY");
  expect(dev.output()).not.toContain("node1 |");
});
