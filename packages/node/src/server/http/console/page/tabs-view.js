/** Switches between the overview and the views of the data. A view sends no command before it is opened. */
import { hotKeysView, slowLogView } from "./activity-views.js";
import { button, byId, element } from "./elements.js";
import { KeysView } from "./keys-view.js";
import { memoryView } from "./memory-view.js";

/** Removes everything that the previous user has loaded. */
export function clearTabs() {
  byId("tabs").replaceChildren();
  byId("data").replaceChildren();
  byId("overview").hidden = false;
  for (const dialog of document.querySelectorAll("dialog")) dialog.remove();
}

/** @param {import("./node-api.js").Session} session */
export function showTabs(session) {
  clearTabs();
  if (!session.may.commands) return;
  const keys = new KeysView(session);
  /** @type {(pattern: string, database: number) => void} */
  const browse = (pattern, database) => {
    keys.search(pattern, database);
    show("Keys");
  };
  /** @type {Record<string, { root: HTMLElement, onShow?: () => void }>} */
  const views = {
    Keys: keys,
    Memory: memoryView(session, browse),
    "Slow log": slowLogView(session),
    "Hot keys": hotKeysView(session),
  };
  const sections = Object.entries(views).map(([name, { root }]) =>
    element("section", { "aria-label": name, hidden: true }, root),
  );
  const names = ["Overview", ...Object.keys(views)];
  const tabs = names.map((name) => button(name, () => show(name), { class: "tab" }));
  /** @param {string} name */
  function show(name) {
    for (const [at, panel] of [byId("overview"), ...sections].entries()) {
      panel.hidden = names[at] !== name;
      tabs[at].setAttribute("aria-current", String(!panel.hidden));
    }
    views[name]?.onShow?.();
  }
  byId("tabs").append(...tabs);
  byId("data").append(...sections);
  show("Overview");
}
