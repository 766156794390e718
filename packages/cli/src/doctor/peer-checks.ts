/**
 * Performs TLS handshakes with a stopped node's peers, using the node's own files. Each side must accept the other's
 * certificate.
 */
import { error, good, warning, type CheckResult } from "@ferrite/node/checkup";
import { formatHostPort, parseHostPort, peerTlsFiles, type NodeConfig } from "@ferrite/node/config";
import { tryHandshake } from "../certs/check-handshake.ts";
import { readContext, type TlsContext } from "../connection/tls-context.ts";
import { shellWord } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { nullOnFailure } from "../errors.ts";

const CHECK = "peers";
const WRONG_NAME = /does not cover/;
const UNREACHABLE = /connection refused|timed out/;

export async function peerChecks(
  world: World,
  config: NodeConfig,
): Promise<readonly CheckResult[]> {
  const files = peerTlsFiles(config);
  if (files === null) return [];
  const { certFile: cert, keyFile: key, caFile, keyPassphraseFile } = files;
  const named = {
    cert,
    key,
    cacert: caFile ?? undefined,
    keyPassphraseFile: keyPassphraseFile ?? undefined,
  };
  const context = await readContext(world, named, "peer-tls-ca-cert-file").catch(nullOnFailure());
  // The node's own checks have already reported the problem with the files.
  if (context === null) return [];
  return await Promise.all(targetsOf(config).map((place) => checkPeer(place, context, config)));
}

interface PeerTarget {
  readonly who: string;
  readonly host: string;
  readonly port: number;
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
