/** CLIENT and its help. */
import { container } from "../../../engine/commands/builders.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import {
  clientCaching,
  clientGetredir,
  clientTracking,
  clientTrackinginfo,
} from "./client-tracking.ts";
import {
  clientCapa,
  clientGetname,
  clientId,
  clientInfo,
  clientList,
  clientSetinfo,
  clientSetname,
} from "./client-identity.ts";
import { clientKill } from "./client-kill.ts";
import { clientNoEvict, clientNoTouch, clientReply } from "./client-modes.ts";
import { clientPause, clientUnblock, clientUnpause } from "./client-pause.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

/** CLIENT HELP: the text of Redis, without unsupported subcommands. */
const clientHelp: EdgeCommand = helpCommand("client", { group: "connection", since: "5.0.0" }, [
  "CACHING (YES|NO)",
  "    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.",
  "GETREDIR",
  "    Return the client ID we are redirecting to when tracking is enabled.",
  "GETNAME",
  "    Return the name of the current connection.",
  "ID",
  "    Return the ID of the current connection.",
  "INFO",
  "    Return information about the current client connection.",
  "KILL <ip:port>",
  "    Kill connection made from <ip:port>.",
  "KILL <option> <value> [<option> <value> [...]]",
  "    Kill connections. Options are:",
  "    * ADDR (<ip:port>|<unixsocket>:0)",
  "      Kill connections made from the specified address",
  "    * LADDR (<ip:port>|<unixsocket>:0)",
  "      Kill connections made to specified local address",
  "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
  "      Kill connections by type.",
  "    * USER <username>",
  "      Kill connections authenticated by <username>.",
  "    * SKIPME (YES|NO)",
  "      Skip killing current connection (default: yes).",
  "LIST [options ...]",
  "    Return information about client connections. Options:",
  "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
  "      Return clients of specified type.",
  "UNPAUSE",
  "    Stop the current client pause, resuming traffic.",
  "PAUSE <timeout> [WRITE|ALL]",
  "    Suspend all, or just write, clients for <timeout> milliseconds.",
  "REPLY (ON|OFF|SKIP)",
  "    Control the replies sent to the current connection.",
  "SETINFO (LIB-NAME|LIB-VER) <value>",
  "    Set the name or version of the client library.",
  "SETNAME <name>",
  "    Assign the name <name> to the current connection.",
  "UNBLOCK <clientid> [TIMEOUT|ERROR]",
  "    Unblock the specified blocked client.",
  "NO-EVICT (ON|OFF)",
  "    Protect current client connection from eviction.",
  "NO-TOUCH (ON|OFF)",
  "    Do not count accesses of this connection as use of keys.",
]);

export const client: ContainerCommand = container("client", "connection", {
  summary: "A container for commands about connections",
  since: "2.4.0",
  subcommands: [
    clientCaching,
    clientCapa,
    clientGetname,
    clientGetredir,
    clientHelp,
    clientId,
    clientInfo,
    clientKill,
    clientList,
    clientNoEvict,
    clientNoTouch,
    clientPause,
    clientReply,
    clientSetinfo,
    clientSetname,
    clientTracking,
    clientTrackinginfo,
    clientUnblock,
    clientUnpause,
  ],
});
