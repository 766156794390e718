/** Checks a stopped node: its settings, machine, ports and peers. */
import type { HostPort } from "@ferrite/node/config";
import { get as getHttp, type IncomingMessage } from "node:http";
import { get as getHttps } from "node:https";
import { text as readText } from "node:stream/consumers";
import { resolve } from "node:path";
import { checkNode, error, good, unknown, warning, type CheckResult } from "@ferrite/node/checkup";
import {
  ConfigError,
  parseConfig,
  readConfigFile,
  formatHostPort,
  parseHostPort,
  peerTlsFiles,
  type NodeConfig,
  type ParsedConfig,
} from "@ferrite/node/config";
import { dataDirectoryOwner } from "@ferrite/node/machine";
import { isThere } from "@ferrite/node/text-files";
import { CliError, nullOnFailure } from "../errors.ts";
import { hostFacts } from "../start/given-settings.ts";
import { obstaclesOf } from "../start/start-failure.ts";
import { shellWord, typedLine } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { of, type Finding } from "./diagnosis.ts";
import { safeModeCheck } from "./cluster-checks.ts";
import { tryHandshake } from "../certs/check-handshake.ts";
import { readNodeContext, type TlsContext } from "../connection/tls-context.ts";

const CHECK = "peers";
const WRONG_NAME = /does not cover/;
const UNREACHABLE = /connection refused|timed out/;

/**
 * Performs TLS handshakes with a stopped node's peers, using the node's own files. Each side must accept the other's
 * certificate.
 */
export async function peerChecks(
  world: World,
  config: NodeConfig,
): Promise<readonly CheckResult[]> {
  const files = peerTlsFiles(config);
  if (files === null) return [];

  const context = await readNodeContext(world, files, "peer-tls-ca-cert-file").catch(
    nullOnFailure(),
  );
  // The node's own checks have already reported the problem with the files.
  if (context === null) return [];
  return await Promise.all(targetsOf(config).map((place) => checkPeer(place, context, config)));
}

interface PeerTarget extends HostPort {
  readonly who: string;
  /** The name that the peer's certificate must cover, or null if it is not known here. */
  readonly name: string | null;
}

/** Seeds are addresses without names, and may include this node's own. */
function targetsOf(config: NodeConfig): readonly PeerTarget[] {
  const { peers, seeds, peerAllowedSan, peerAnnounce } = config;
  const named = peers.flatMap(({ name, address }) => {
    const place = parseHostPort(address);
    const covered = peerAllowedSan.length > 0 ? null : name;
    return place === null ? [] : [{ ...place, who: `${name} at ${address}`, name: covered }];
  });
  const found = seeds.flatMap((seed) => {
    const address = seed.kind === "host" ? formatHostPort(seed) : peerAnnounce;
    return seed.kind === "service" || address === peerAnnounce
      ? []
      : [{ host: seed.host, port: seed.port, who: `the node at ${address}`, name: null }];
  });
  return [...named, ...found];
}

async function checkPeer(
  place: PeerTarget,
  context: TlsContext,
  config: NodeConfig,
): Promise<CheckResult> {
  const { who, host, port, name } = place;
  const met = await tryHandshake({ host, port, serverName: name, context, ping: false });
  const [problem] = met.problems.filter((text) => name !== null || !WRONG_NAME.test(text));
  if (problem === undefined)
    return good(CHECK, `${who} and this node accept each other's certificate`);
  const symptom = `${who}: ${problem}`;
  if (UNREACHABLE.test(problem)) {
    const cause =
      "the peer is not running yet, listens on another interface (peer-bind), or is blocked by " +
      "a firewall";
    return warning(CHECK, { symptom, cause, command: `nc -vz ${shellWord(host)} ${port}` });
  }
  const { certFile = "", keyFile = "", caFile } = peerTlsFiles(config) ?? {};
  const files = ["--cert", certFile, "--key", keyFile, "--ca", caFile ?? "CA"];
  const meeting = [
    "--connect",
    formatHostPort({ host, port }),
    ...(name === null ? [] : ["--sni", name]),
  ];
  const cause =
    "two nodes connect only if each trusts the other's CA and finds the other's name in its " +
    "certificate";
  return error(CHECK, {
    symptom,
    cause,
    command: `ferrite certs check --as peer ${[...files, ...meeting].map(shellWord).join(" ")}`,
  });
}

export async function examineFile(
  world: World,
  file: string,
  scope: "health" | "security",
): Promise<readonly Finding[]> {
  const parsed = parse(world, file);
  if (!("config" in parsed)) return of(null, parsed);
  const { config, warnings } = parsed;
  const results: CheckResult[] = warnings.map((text) =>
    warning("settings", {
      symptom: text,
      cause: "this is valid, but probably unintended",
      command: `\${EDITOR:-vi} ${shellWord(file)}`,
    }),
  );
  results.push(...(await checkNode({ config, live: null }, scope)));
  if (scope === "health") {
    results.push(...(await portChecks(world, config)), ...(await peerChecks(world, config)));
  }
  return of(config.nodeName, results);
}

/** Parses the file and the environment as `ferrite start --config` does. @throws CliError notFound */
function parse(world: World, file: string): ParsedConfig | readonly CheckResult[] {
  const { environment } = world;
  if (!isThere(resolve(world.workingDirectory, file))) {
    throw new CliError(
      "notFound",
      `there is no file ${file}: specify the node's configuration file`,
    );
  }
  const host = hostFacts(world);
  try {
    return parseConfig({ environment, file: readConfigFile(file, host) }, host);
  } catch (failure) {
    if (!(failure instanceof ConfigError)) throw failure;
    return failure.problems.map(({ source, text }) =>
      error("settings", {
        symptom: `${source}: ${text}`,
        cause: "the node cannot start with this configuration",
        command: `\${EDITOR:-vi} ${shellWord(file)}`,
      }),
    );
  }
}

const READINESS_TIMEOUT_MS = 5000;

/**
 * Reports why the running node is not ready. It asks `/readyz`, which needs no login and is open before the node has joined a cluster.
 * Null if the node is ready or cannot be asked.
 */
async function readinessCheck(config: NodeConfig): Promise<CheckResult | null> {
  const { httpBind, httpPort: port, httpTls } = config;
  if (port === null || port === 0) return null;
  const host = { "0.0.0.0": "127.0.0.1", "::": "::1" }[httpBind] ?? httpBind;
  const signal = AbortSignal.timeout(READINESS_TIMEOUT_MS);
  // The request has no secret, and the certificate need not cover the address on which the node listens.
  const options = { host, port, path: "/readyz", signal, agent: false, rejectUnauthorized: false };
  const body = await new Promise<IncomingMessage>((done, fail) => {
    (httpTls ? getHttps : getHttp)(options, done).on("error", fail);
  })
    .then(readText)
    // The caller then reports the running node as not checked.
    .catch(() => "");
  const failures = Array.from(body.matchAll(/^\[-\]\S+ failed: (.*)$/gm), ([, reason]) => reason);
  if (failures.length === 0) return null;
  return error("ready", {
    symptom: "this node is running, but is not ready",
    cause: failures.join("; "),
    command: `ferrite doctor --host OTHER   # another member, for the state of the cluster`,
  });
}

async function portChecks(world: World, config: NodeConfig): Promise<readonly CheckResult[]> {
  const check = "ports";
  const owner = dataDirectoryOwner(config.dataDir);
  // Imported late, because it loads the whole server.
  const { checkListening, readSafeModeNotice } = await import("@ferrite/node");
  if (owner !== null) {
    const notice = await readSafeModeNotice(config.dataDir);
    const safeMode = safeModeCheck(notice ?? "", shellWord(config.origin?.file ?? "FILE"));
    if (safeMode !== null) return [safeMode];
    const notReady = await readinessCheck(config);
    if (notReady !== null) return [notReady];
    const port = config.port === null ? "" : ` --port ${config.port}`;
    const asked = typedLine(world, `ferrite doctor${port}`);
    return [
      unknown(
        check,
        `this node is running as process ${owner} and holds its ports; check it with ${asked} and your login`,
      ),
    ];
  }
  try {
    await checkListening(config);
    return [good(check, "all ports of the node are free")];
  } catch (failure) {
    const obstacles = obstaclesOf(failure);
    if (obstacles.length === 0) throw failure;
    return obstacles.map(({ setting, text, freePort }) =>
      error(check, {
        symptom: text,
        cause: "the node cannot start without this port",
        command:
          freePort === null
            ? "ss -ltnp   # find the listening process; stop it, or change the address"
            : `ferrite start --config ${shellWord(config.origin?.file ?? "FILE")} --${setting} ${freePort}`,
      }),
    );
  }
}
