/** The console's entry point: finds the session and its permissions, and polls the node while the page is visible. */
import { auditView } from "./audit-view.js";
import { clientsView } from "./clients-view.js";
import { byId } from "./elements.js";
import { showLogin } from "./login-view.js";
import { membersView, summaryOf } from "./members-view.js";
import { readMetrics } from "./metrics-text.js";
import { get, metrics, NodeError, post } from "./node-api.js";
import { PlotsView } from "./plots-view.js";
import { showPrompt } from "./prompt-view.js";
import { shardsView } from "./shards-view.js";
import { clearTabs, showTabs } from "./tabs-view.js";

/** @typedef {import("./node-api.js").Session} Session */

const FAST_MS = 3000;
const SLOW_MS = 6000;

/** Aborts the polling of the previous session. */
let watching = new AbortController();

/** Resumes the existing session, or logs in without a password if that is allowed. */
async function begin() {
  watching.abort();
  try {
    const session = await get("session");
    // A local client that needs no credentials has no session yet, so open one as the default user.
    if (session.may.commands || session.user === null) enter(session);
    else enter(await post("login"));
  } catch (error) {
    const { status, message } = told(error);
    // The response cleared the cookie, so try again.
    if (message === "the session has ended") await begin();
    else ask(status === 401 ? "" : message);
  }
}

/** @param {string} message why the session has ended */
async function leave(message) {
  watching.abort();
  const mayStayNobody = await get("session").then(
    () => true,
    () => false,
  );
  ask(message, mayStayNobody);
}

/**
 * @param {string} message
 * @param {boolean} [mayStayNobody]
 */
function ask(message, mayStayNobody = false) {
  watching.abort();
  byId("console").hidden = true;
  byId("prompt").replaceChildren();
  clearTabs();
  const login = byId("login");
  showLogin(login, {
    message,
    mayStayNobody,
    done: (session) => {
      login.hidden = true;
      login.replaceChildren();
      enter(session);
      (document.getElementById("command") ?? byId("log-out")).focus();
    },
  });
}

/** @param {Session} session */
function enter(session) {
  watching.abort();
  watching = new AbortController();
  const { signal } = watching;
  const { may } = session;
  document.title = `${session.node} – Ferrite`;
  byId("node-name").textContent = session.node;
  byId("who").textContent = session.user ?? `token ${session.token}`;
  byId("members-section").hidden = !may.status;
  byId("shards-section").hidden = true;
  byId("clients-section").hidden = !may.clients;
  byId("audit-section").hidden = !may.audit;
  byId("summary").textContent = "";
  showCommands(may.commands);
  showTabs(session);
  byId("console").hidden = false;
  const plots = new PlotsView(byId("plots"));
  every(FAST_MS, signal, async () => plots.add(readMetrics(await metrics())));
  if (may.status) every(FAST_MS, signal, async () => showMembers(await get("api/cluster/status")));
  if (may.clients) {
    const show = async () => showIn("clients", clientsView(await get("api/clients?count=20")));
    every(SLOW_MS, signal, show);
  }
  if (may.audit) {
    every(SLOW_MS, signal, async () => showIn("audit", auditView(await get("api/audit?count=12"))));
  }
}

/** @param {boolean} mayRun */
function showCommands(mayRun) {
  const place = byId("prompt");
  if (!mayRun) {
    place.textContent =
      "This token is not tied to a user, so it cannot run commands. Log in as a user to run " +
      "commands.";
    return;
  }
  // Keeps the earlier replies after AUTH.
  if (place.querySelector("form") !== null) return;
  const onEnd = () => void leave("You have been logged out.");
  showPrompt(place, { onLogin: () => void begin(), onEnd });
}

/** @param {import("./members-view.js").Status} status */
function showMembers(status) {
  showIn("members", membersView(status));
  byId("shards-section").hidden = status.sharding === undefined;
  if (status.sharding !== undefined) showIn("shards", shardsView(status.sharding));
  const summary = byId("summary");
  const text = summaryOf(status);
  // Screen readers announce every update, so write only changes.
  if (summary.textContent !== text) summary.textContent = text;
}

/**
 * Replaces a view, unless it contains the selection or the focus.
 * @param {string} id
 * @param {HTMLElement} view
 */
function showIn(id, view) {
  const place = byId(id);
  const selection = document.getSelection();
  const isSelecting = selection?.isCollapsed === false && selection.containsNode(place, true);
  if (!isSelecting && !place.contains(document.activeElement)) place.replaceChildren(view);
}

/**
 * @param {number} pauseMs
 * @param {AbortSignal} signal
 * @param {() => Promise<void>} work
 */
function every(pauseMs, signal, work) {
  const turn = async () => {
    if (signal.aborted) return;
    if (!document.hidden) {
      try {
        await work();
        if (!signal.aborted) notice("");
      } catch (error) {
        if (signal.aborted) return;
        const { status, message } = told(error);
        if (status === 401) void leave("You have been logged out.");
        // The user's permissions have changed, so reload the session.
        else if (status === 403) void begin();
        else notice(status === 0 ? `${message} The data shown may be out of date.` : message);
      }
    }
    setTimeout(() => void turn(), pauseMs);
  };
  void turn();
}

/** @param {string} text */
function notice(text) {
  const place = byId("notice");
  if (place.textContent !== text) place.textContent = text;
  place.hidden = text === "";
}

/**
 * @param {unknown} error
 * @returns {NodeError}
 */
function told(error) {
  if (error instanceof NodeError) return error;
  throw error;
}

document.addEventListener("session-ended", () => void leave("You have been logged out."));
byId("log-out").addEventListener("click", () => {
  void post("logout")
    .catch(told)
    .then(() => leave(""));
});
void begin();
