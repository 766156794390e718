/**
 * Checks every listen address at the beginning of startup. Otherwise a node would fail only after the cluster has
 * formed and depends on it.
 */
import { discoveryAddresses } from "../../config/founders.ts";
import { clientTlsFiles, peerTlsFiles } from "../../config/tls-files.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { listenProblem, nextFreePort, type WantedPort } from "../../platform/os/listen-trial.ts";
import { socketPathState } from "../../platform/os/socket-file.ts";
import { peerListenAddress } from "../../cluster/transport/listen-address.ts";
import { ListenError, type ListenObstacle } from "./errors.ts";

interface ListenPort extends WantedPort {
  /** The names of the settings for the port and for its addresses. */
  readonly setting: string;
  readonly bindSetting: string;
  /** Other nodes are configured with this port, so no alternative is suggested. */
  readonly isFixed?: boolean;
}

/** @throws ListenError that lists every problem */
export async function checkListening(config: NodeConfig): Promise<void> {
  const ports = [...clientPorts(config), ...httpPorts(config), ...(await peerPorts(config))];
  const own = new Set(ports.map(({ port }) => port));
  const obstacles: ListenObstacle[] = [];
  for (const wanted of ports) {
    const problem = await listenProblem(wanted);
    if (problem === null) continue;
    const { setting, bindSetting, port, isFixed = false } = wanted;
    const text = describe(problem, `${setting} ${port}`, bindSetting);
    const mayMove = problem.code !== "EADDRNOTAVAIL" && !isFixed;
    const freePort = mayMove ? await nextFreePort(wanted, own) : null;
    if (freePort !== null) own.add(freePort);
    obstacles.push({ setting, text, freePort });
  }
  const { unixSocket } = config;
  const place = unixSocket === null ? "free" : await socketPathState(unixSocket);
  if (typeof place === "object") {
    const text = `unixsocket ${unixSocket}: ${place.problem}`;
    obstacles.push({ setting: "unixsocket", text, freePort: null });
  }
  if (obstacles.length > 0) throw new ListenError(obstacles);
}

function describe(
  { code, host, message }: { code: string; host: string; message: string },
  what: string,
  bindSetting: string,
): string {
  switch (code) {
    case "EADDRINUSE":
      return `${what} is in use by another program`;
    case "EACCES":
      return `${what}: this user may not listen there`;
    case "EADDRNOTAVAIL":
      return `${bindSetting}: this machine has no address ${host}`;
    default:
      return `${what}: ${message}`;
  }
}

function clientPorts(config: NodeConfig): ListenPort[] {
  const { bind, bindOptional = [], tlsBind, tlsBindOptional = [] } = config;
  const plain = { bindSetting: "bind", hosts: bind, optionalHosts: bindOptional };
  const tls = { bindSetting: "tls-bind", hosts: tlsBind, optionalHosts: tlsBindOptional };
  const hasTls = clientTlsFiles(config) !== null;
  return [
    { ...plain, setting: "port", port: config.port },
    { ...plain, setting: "sentinel-port", port: config.sentinelPort },
    { ...plain, setting: "cluster-client-port", port: config.clusterClientPort },
    { ...tls, setting: "tls-port", port: hasTls ? config.tlsPort : null },
    { ...tls, setting: "sentinel-tls-port", port: hasTls ? config.sentinelTlsPort : null },
    {
      ...tls,
      setting: "cluster-client-tls-port",
      port: hasTls ? config.clusterClientTlsPort : null,
    },
  ].flatMap(({ port, ...rest }) => (port === null ? [] : [{ ...rest, port, ipv6Only: true }]));
}

function httpPorts({ httpBind, httpPort, answersPort }: NodeConfig): ListenPort[] {
  const ports = { "http-port": httpPort, "answers-port": answersPort };
  return Object.entries(ports).flatMap(([setting, port]) =>
    port === null ? [] : [{ ...oneAddress("http", httpBind, port), setting }],
  );
}

async function peerPorts(config: NodeConfig): Promise<ListenPort[]> {
  const { peerPort } = config;
  if (peerTlsFiles(config) === null || peerPort === null) return [];
  const others = discoveryAddresses(config);
  const { host } = await peerListenAddress(config.peerBind, config.peerAnnounce, others);
  return [{ ...oneAddress("peer", host, peerPort), isFixed: others.length > 0 }];
}

function oneAddress(name: "http" | "peer", host: string, port: number): ListenPort {
  const settings = { setting: `${name}-port`, bindSetting: `${name}-bind` };
  return { ...settings, port, hosts: [host], optionalHosts: [], ipv6Only: false };
}
