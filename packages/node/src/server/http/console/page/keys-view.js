/** The key browser: a search, its keys grouped by prefix, and the selected key. */
import { nameText, unescaped } from "./bytes-text.js";
import { attempt, inspect, problemLine } from "./data-api.js";
import { button, element, select, toolbar } from "./elements.js";
import { age, bytes, whole } from "./formats.js";
import { databaseSelect, factCommands, factsOf, startScans } from "./key-scan.js";
import { keyView } from "./key-view.js";
import { TYPES } from "./value-types.js";

/** @typedef {import("./key-scan.js").Facts & { key: string, isCut: boolean }} Listed */

/** One step of a search ends with this many new keys, or after this many calls of SCAN on each shard. */
const PAGE_KEYS = 100;
const PAGE_SCANS_MAX = 40;
const LISTED_KEYS_MAX = 10_000;
/** Larger groups start closed. */
const OPEN_GROUP_KEYS_MAX = 8;
const GROUP_LEVELS_MAX = 6;

export class KeysView {
  #pattern = element("input", {
    type: "search",
    class: "data",
    placeholder: "Key or pattern, such as user:*",
    "aria-label": "Key or pattern",
    autocapitalize: "none",
    spellcheck: "false",
  });
  #type = select("Type", [
    ["", "All types"],
    ...Object.entries(TYPES).map(([name, { label }]) => /** @type {const} */ ([name, label])),
  ]);
  #database;
  #problem = problemLine();
  #list = element("div", { class: "key-list", role: "group", "aria-label": "Found keys" });
  #count = element("span", { class: "note", "aria-live": "polite" });
  #more = button("Scan more", () => this.#load(), { hidden: true });
  #detail = element("div", { class: "key-detail" });
  /** @type {{ database: number, keys: Map<string, Listed>, scans: import("./key-scan.js").KeyScan[] } | null} */
  #search = null;
  /** Whether the user has opened or closed a group, by prefix. @type {Map<string, boolean>} */
  #opened = new Map();
  /** @type {string | null} */
  #selected = null;

  /** @param {import("./node-api.js").Session} session */
  constructor(session) {
    this.#database = databaseSelect(session);
    const search = () => this.search(this.#pattern.value, Number(this.#database.value));
    for (const each of [this.#type, this.#database]) each.addEventListener("change", search);
    const footer = element("div", { class: "footer" }, this.#count, this.#more);
    this.root = element(
      "div",
      {},
      toolbar("Search", search, this.#pattern, this.#type, this.#database),
      this.#problem,
      element("div", { class: "browser" }, element("div", {}, this.#list, footer), this.#detail),
    );
  }

  onShow() {
    if (this.#search === null) this.search("", 0);
  }

  /**
   * @param {string} text a glob pattern, which may have `\xHH` escapes
   * @param {number} database
   */
  search(text, database) {
    if (text !== this.#pattern.value) this.#type.value = "";
    this.#pattern.value = text;
    this.#database.value = String(database);
    this.#search = { database, keys: new Map(), scans: [] };
    const search = this.#search;
    const type = this.#type.value;
    this.#opened.clear();
    this.#select(null);
    this.#draw(true);
    attempt(this.#problem, async () => {
      try {
        if (text === "" || /[*?[]/.test(text)) {
          const options = ["MATCH", unescaped(text || "*", true), ...(type ? ["TYPE", type] : [])];
          search.scans = await startScans(database, options);
          return;
        }
        // A plain name needs neither a scan nor the permission for one.
        const key = unescaped(text);
        const { replies } = await inspect({ database, key }, factCommands(key), {
          skip_denied: true,
        });
        const facts = factsOf(replies);
        const isWanted = facts.type !== "none" && (type === "" || facts.type === type);
        if (isWanted) search.keys.set(key, { key, isCut: false, ...facts });
        if (isWanted && search === this.#search) this.#select(key);
      } finally {
        if (search === this.#search) this.#load();
      }
    });
  }

  #load() {
    const search = this.#search;
    if (search === null) return;
    const wanted = search.keys.size + PAGE_KEYS;
    let scans = search.scans.filter(({ isDone }) => !isDone);
    this.#draw(scans.length > 0);
    if (scans.length === 0) return;
    attempt(this.#problem, async () => {
      /** @type {unknown[]} */
      const errors = [];
      for (
        let round = 0;
        round < PAGE_SCANS_MAX && scans.length > 0 && search.keys.size < wanted;
        round++
      ) {
        const pages = await Promise.allSettled(scans.map((scan) => scan.next(factCommands)));
        if (search !== this.#search) return;
        for (const page of pages) {
          if (page.status === "rejected") errors.push(page.reason);
          for (const { key, isCut, replies } of page.status === "rejected" ? [] : page.value) {
            const facts = factsOf(replies);
            if (facts.type !== "none") search.keys.set(key, { key, isCut, ...facts });
          }
        }
        // The other shards continue without one that has failed.
        scans = scans.filter(({ isDone }, at) => !isDone && pages[at].status === "fulfilled");
      }
      this.#draw(false);
      if (errors.length > 0) throw errors[0];
    });
  }

  /** @param {boolean} isScanning */
  #draw(isScanning) {
    if (this.#search === null) return;
    const { keys, scans } = this.#search;
    const isDone = scans.every((scan) => scan.isDone);
    const isFull = keys.size >= LISTED_KEYS_MAX;
    const found = `${whole.format(keys.size)} ${keys.size === 1 ? "key" : "keys"}`;
    const rest = isFull ? "; narrow the search to see others" : " so far";
    this.#count.textContent = isScanning ? "Scanning…" : `${found}${isDone ? "" : rest}`;
    this.#more.hidden = isDone || isFull;
    this.#more.disabled = isScanning;
    this.#drawList();
  }

  #drawList() {
    const keys = [...(this.#search?.keys.values() ?? [])];
    keys.sort((one, other) => (one.key < other.key ? -1 : 1));
    this.#list.replaceChildren(...this.#groups(keys, 0, 0));
  }

  /**
   * @param {readonly Listed[]} keys
   * @param {number} shared the length of their common prefix
   * @param {number} level
   * @returns {HTMLElement[]}
   */
  #groups(keys, shared, level) {
    const byPrefix = Map.groupBy(keys, ({ key }) =>
      level < GROUP_LEVELS_MAX ? key.slice(0, key.indexOf(":", shared) + 1) : "",
    );
    const groups = [...byPrefix].filter(([prefix, own]) => prefix !== "" && own.length > 1);
    const grouped = new Set(groups.flatMap(([, own]) => own));
    const folders = groups.map(([prefix, own]) => {
      const name = element("bdi", { class: "data" }, nameText(prefix.slice(shared)));
      const summary = element(
        "summary",
        {},
        name,
        " ",
        element("small", {}, `(${whole.format(own.length)})`),
      );
      const open =
        this.#opened.get(prefix) ?? (own.length <= OPEN_GROUP_KEYS_MAX || byPrefix.size === 1);
      const content = () => element("div", {}, ...this.#groups(own, prefix.length, level + 1));
      const folder = element("details", { open }, summary, open ? content() : null);
      summary.addEventListener("click", () => {
        this.#opened.set(prefix, !folder.open);
        if (folder.childElementCount === 1) folder.append(content());
      });
      return folder;
    });
    return [...folders, ...keys.filter((key) => !grouped.has(key)).map((key) => this.#row(key))];
  }

  /** @param {Listed} listed */
  #row({ key, isCut, type, ttlMs, memory, tier }) {
    const facts = [
      type === null ? "" : (TYPES[type]?.label ?? type),
      memory === null ? "" : bytes(memory),
      ttlMs === null || ttlMs < 0 ? "" : `${age(Math.ceil(ttlMs / 1000))} left`,
      tier === "cold" ? "cold" : "",
      isCut ? "name too long to open" : "",
    ];
    const row = element(
      "button",
      {
        type: "button",
        class: "key",
        disabled: isCut,
        "aria-current": String(key === this.#selected),
      },
      element("bdi", { class: "data" }, nameText(key)),
      " ",
      element("small", {}, facts.filter(Boolean).join(" · ")),
    );
    row.addEventListener("click", () => {
      this.#list.querySelector('[aria-current="true"]')?.setAttribute("aria-current", "false");
      row.setAttribute("aria-current", "true");
      this.#select(key);
      this.#detail.scrollIntoView({ block: "nearest" });
    });
    return row;
  }

  /** @param {string | null} key */
  #select(key) {
    const search = this.#search;
    this.#selected = key;
    if (key === null || search === null) {
      this.#detail.replaceChildren(
        element("p", { class: "empty" }, "Select a key to see its value."),
      );
      return;
    }
    const view = keyView({ database: search.database, key }, (facts) => {
      if (facts.type === "none") search.keys.delete(key);
      else search.keys.set(key, { key, isCut: false, ...facts });
      this.#draw(this.#more.disabled);
    });
    this.#detail.replaceChildren(view);
  }
}
