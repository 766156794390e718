/** What a person who starts a node on a terminal wants to know first. */
import type { NodeHandle } from "@ferrite/node";
import type { NodeConfig } from "@ferrite/node/config";
import type { World } from "../world.ts";

/** The lines of the banner. */
export function bannerLines(node: NodeHandle, config: NodeConfig, world: World): string[] {
  const { style } = world;
  const rows: (readonly [string, string])[] = [
    ["clients", clientsText(node, world)],
    ["tls", tlsText(node, config)],
    ["peers", node.addresses.peer ?? "none (single-node cluster)"],
    ["http", node.addresses.http === null ? "off" : `http://${node.addresses.http}/readyz?verbose`],
    ["data", config.dataDir],
  ];
  return [
    `${style.bold(`Ferrite ${world.version}`)}, node ${config.nodeName}`,
    ...rows.map(([name, text]) => `  ${name.padEnd(8)} ${text}`),
    "",
  ];
}

/** Where plain clients come in, and how to be one. */
function clientsText({ addresses }: NodeHandle, { style }: World): string {
  const [first] = addresses.resp;
  if (first === undefined) return "no plaintext port";
  const port = first.slice(first.lastIndexOf(":") + 1);
  return `${addresses.resp.join(", ")}   ${style.dim(`redis-cli -p ${port}`)}`;
}

/** Where clients with TLS come in, and whether they have to bring a certificate. */
function tlsText(node: NodeHandle, config: NodeConfig): string {
  const { tls } = node.addresses;
  if (tls.length === 0) return "off";
  const asks = config.tlsCaCertFile !== null || config.tlsCaCertDirectory !== null;
  const asked: Readonly<Record<NodeConfig["tlsAuthClients"], string>> = {
    yes: "client certificate required",
    optional: "client certificate optional",
    no: "client certificate not required",
  };
  return `${tls.join(", ")}   ${asked[asks ? config.tlsAuthClients : "no"]}`;
}
