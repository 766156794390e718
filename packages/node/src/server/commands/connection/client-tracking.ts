/** The CLIENT subcommands of client-side caching. */
import type { Argv } from "../../../engine/resp/argv.ts";
import { parseInt64 } from "../../../engine/commands/arguments/integer.ts";
import { edge, type EdgeContext, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { NameSet } from "../../../engine/commands/registry/name-map.ts";
import type {
  ClientTracking,
  TrackingMode,
  ClientView,
} from "../../../security/client/client-view.ts";
import { answerLater, bytesOf, okOrError, replyValue, setOf } from "../replies.ts";

export const clientTracking: EdgeCommand = edge("client|tracking", "connection", {
  answersLater: false,
  summary: "Controls invalidation messages for client-side caching",
  differs:
    "rejects all overlapping prefixes; Redis registers some of them despite returning an " +
    "error. In a transaction, `REDIRECT` finds only the connections of this node",
  complexity: "O(1), and O(N) in the prefixes",
  since: "6.0.0",
  flags: ["noscript", "loading", "stale"],
  syntax:
    "<status: ON | OFF> [REDIRECT client-id:integer] [<PREFIX prefix>...] [BCAST] [OPTIN] " +
    "[OPTOUT] [NOLOOP]",
  run(context) {
    const { argv, reply, client, server } = context;
    const asked = readOptions(argv);
    const { targetId } = asked;
    const isOn = argv.isWord(2, "ON");
    const problem =
      asked.problem ??
      (isOn ? problemOf(asked, client) : argv.isWord(2, "OFF") ? null : SYNTAX_ERROR);
    const change = { ...asked, isOn, problem };
    if (targetId === null || server.clientById(targetId) !== undefined)
      return okOrError(changeTracking(context, change))(reply);
    if (context.answersNow || server.remoteClients.nodes().length === 0)
      return reply.error(NO_TARGET);
    return redirectElsewhere(context, change);
  },
});

const NO_TARGET = "ERR The client ID you want redirect to does not exist";
const NO_LONGER_ALLOWED = "NOPERM your user may no longer run the 'client|tracking' command";

interface Asked {
  readonly mode: TrackingMode;
  readonly prefixes: readonly string[];
  /** The ID after REDIRECT. As in Redis, an unknown one is reported before any `problem`. */
  readonly targetId: number | null;
  readonly problem: string | null;
}

interface Change extends Asked {
  readonly isOn: boolean;
}

/** Returns an error text or null. */
function changeTracking({ client, server }: EdgeContext, change: Change): string | null {
  if (change.problem !== null) return change.problem;
  if (change.isOn) server.tracking.begin(client, change.mode, change.prefixes);
  else server.tracking.end(client);
  return null;
}

/** Replies only once the target's node knows of the redirect, so that it notices if this node fails. */
function redirectElsewhere(context: LaterContext, change: Change): void {
  const { client, server } = context;
  const { redirectsTo } = change.mode;
  const answer = answerLater(context);
  server.remoteClients.locate(redirectsTo, (node) => {
    if (node === null || client.isClosing) return answer(okOrError(NO_TARGET));
    if (change.problem !== null || !change.isOn)
      return answer(okOrError(changeTracking(context, change)));
    return server.tracking.redirects.open(node, redirectsTo, (redirect) => {
      if (redirect === null) return answer(okOrError(NO_TARGET));
      // The users may have changed meanwhile, and nothing would check a broadcast client again.
      const isAllowed = !client.isClosing && server.allows(client, "client|tracking");
      if (isAllowed) server.tracking.begin(client, change.mode, change.prefixes, redirect);
      else server.tracking.redirects.end(redirect);
      return answer(okOrError(isAllowed ? null : NO_LONGER_ALLOWED));
    });
  });
}

/** Parses the options after ON or OFF, up to the first invalid one. */
function readOptions(argv: Argv): Asked {
  const flags = new Set<string>();
  const prefixes: string[] = [];
  let targetId: number | null = null;
  let problem: string | null = null;
  for (let index = 3; index < argv.count && problem === null; index++) {
    const hasValue = index + 1 < argv.count;
    if (hasValue && argv.isWord(index, "REDIRECT")) {
      index++;
      const id = parseInt64(argv.buffer, argv.starts[index], argv.ends[index]);
      if (targetId !== null) problem = "ERR A client can only redirect to a single other client";
      else if (id === null) problem = NOT_AN_INTEGER;
      else targetId = Number(id);
    } else if (hasValue && argv.isWord(index, "PREFIX")) {
      prefixes.push(argv.latin1(++index));
    } else {
      const flag = flagAt(argv, index);
      if (flag === undefined) problem = SYNTAX_ERROR;
      else flags.add(flag);
    }
  }
  const mode = {
    isBroadcast: flags.has("BCAST"),
    isOptIn: flags.has("OPTIN"),
    isOptOut: flags.has("OPTOUT"),
    isNoLoop: flags.has("NOLOOP"),
    redirectsTo: targetId ?? 0,
  };
  return { mode, prefixes, targetId, problem };
}

function flagAt(argv: Argv, index: number): string | undefined {
  return ["BCAST", "OPTIN", "OPTOUT", "NOLOOP"].find((word) => argv.isWord(index, word));
}

/**
 * Returns an error if the options conflict with each other or with the client's current mode. The checks are in the
 * order of Redis.
 */
function problemOf({ mode, prefixes }: Asked, { tracking }: ClientView): string | null {
  const { isBroadcast, isOptIn, isOptOut } = mode;
  if (!isBroadcast && prefixes.length > 0) {
    return "ERR PREFIX option requires BCAST mode to be enabled";
  }
  if (tracking !== null && tracking.isBroadcast !== isBroadcast)
    return cantSwitch("BCAST mode on/off");
  if (isBroadcast && (isOptIn || isOptOut)) {
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  }
  if (isOptIn && isOptOut) return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  if ((isOptIn && tracking?.isOptOut === true) || (isOptOut && tracking?.isOptIn === true)) {
    return cantSwitch("OPTIN/OPTOUT mode");
  }
  return overlapOf(prefixes, tracking?.prefixes ?? []);
}

function cantSwitch(what: string): string {
  return (
    `ERR You can't switch ${what} before disabling tracking for this client, and then re-enabling it ` +
    "with a different mode."
  );
}

/** Prefixes must not overlap, or a key would be invalidated twice. */
function overlapOf(prefixes: readonly string[], existing: readonly string[]): string | null {
  const overlapping = overlappingOf([...existing, ...prefixes]);
  const index = prefixes.findIndex((prefix) => overlapping.has(prefix));
  if (index < 0) return null;
  const prefix = prefixes[index];
  const old = existing.find((other) => overlaps(prefix, other));
  if (old !== undefined) return overlapText(prefix, `an existing prefix '${old}'`);
  const next = prefixes.slice(index + 1).find((other) => overlaps(prefix, other))!;
  return overlapText(prefix, `another provided prefix '${next}'`);
}

/** After sorting, all strings that begin with a prefix directly follow it. */
function overlappingOf(prefixes: readonly string[]): NameSet {
  const found = new NameSet();
  let stem: string | null = null;
  for (const prefix of prefixes.toSorted()) {
    if (stem !== null && prefix.startsWith(stem)) found.add(stem).add(prefix);
    else stem = prefix;
  }
  return found;
}

function overlaps(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}

function overlapText(prefix: string, other: string): string {
  return `ERR Prefix '${prefix}' overlaps with ${other}. Prefixes for a single client must not overlap.`;
}

export const clientTrackinginfo: EdgeCommand = edge("client|trackinginfo", "connection", {
  summary: "Returns the client-side caching settings of the connection",
  since: "6.2.0",
  flags: ["noscript", "loading", "stale"],
  run: ({ reply, client: { tracking } }) => {
    replyValue(reply, {
      flags: setOf(tracking === null ? ["off"] : flagsOf(tracking)),
      redirect: tracking?.redirectsTo ?? -1,
      prefixes: tracking?.prefixes.map(bytesOf) ?? [],
    });
  },
});

function flagsOf(tracking: ClientTracking): readonly string[] {
  const { isCachingGiven, isOptIn, isOptOut } = tracking;
  const flags: readonly (readonly [string, boolean])[] = [
    ["on", true],
    ["bcast", tracking.isBroadcast],
    ["optin", isOptIn],
    ["caching-yes", isOptIn && isCachingGiven],
    ["optout", isOptOut],
    ["caching-no", isOptOut && isCachingGiven],
    ["noloop", tracking.isNoLoop],
    ["broken_redirect", tracking.isRedirectBroken],
  ];
  return flags.filter(([, isSet]) => isSet).map(([flag]) => flag);
}

const NOT_TRACKING =
  "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled";

export const clientCaching: EdgeCommand = edge("client|caching", "connection", {
  summary: "Sets whether the keys that the next command reads are tracked",
  since: "6.0.0",
  flags: ["noscript", "loading", "stale"],
  syntax: "<mode: YES | NO>",
  run: ({ argv, reply, client: { tracking } }) => {
    if (tracking === null) return reply.error(NOT_TRACKING);
    const isYes = argv.isWord(2, "YES");
    if (!isYes && !argv.isWord(2, "NO")) return reply.error(SYNTAX_ERROR);
    if (isYes ? !tracking.isOptIn : !tracking.isOptOut) {
      const [word, mode] = isYes ? ["YES", "OPTIN"] : ["NO", "OPTOUT"];
      const text = `ERR CLIENT CACHING ${word} is only valid when tracking is enabled in ${mode} mode.`;
      return reply.error(text);
    }
    tracking.isCachingGiven = true;
    reply.ok();
  },
});

export const clientGetredir: EdgeCommand = edge("client|getredir", "connection", {
  summary: "Returns the ID of the client that receives this connection's invalidation messages",
  since: "6.0.0",
  flags: ["noscript", "loading", "stale"],
  run: ({ reply, client }) => reply.integer(client.tracking?.redirectsTo ?? -1),
});
