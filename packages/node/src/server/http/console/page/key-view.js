/** One key: its facts, a page of its value, and the changes that the user may make. */
import { bytesOf, isJson, jsonText, nameText, valueText } from "./bytes-text.js";
import { confirm } from "./confirmation.js";
import {
  attempt,
  edit,
  inspect,
  numberOf,
  pairsOf,
  problemLine,
  read,
  startOf,
  VALUE_BYTES_MAX,
} from "./data-api.js";
import { button, element, table, toolbar } from "./elements.js";
import { age, bytes, whole } from "./formats.js";
import { factCommands, factsOf } from "./key-scan.js";
import { NodeError } from "./node-api.js";
import { PAGE_ELEMENTS, QUANTILES, TYPES } from "./value-types.js";

/** @typedef {import("./data-api.js").Command} Command */
/** @typedef {import("./key-scan.js").Facts} Facts */
/** @typedef {import("./value-types.js").Collection} Collection */

/** A cell shows this much of an element. */
const CELL_CHARACTERS_MAX = 300;
const WHOLE_VALUE = { string_bytes: VALUE_BYTES_MAX };

/**
 * @param {{ database: number, key: string }} target
 * @param {(facts: Facts) => void} onChanged
 */
export function keyView(target, onChanged) {
  return new KeyView(target, onChanged).root;
}

class KeyView {
  #target;
  #key;
  #onChanged;
  #problem = problemLine();
  #facts = element("p", { class: "note facts" });
  #actions = element("div", { class: "actions" });
  #value = element("div", { class: "value" });
  /** The positions of the pages up to the current one, except the first. @type {string[]} */
  #positions = [];
  /** The JSON path that the user has asked for. @type {string | null} */
  #path = null;
  #loadCount = 0;

  /**
   * @param {{ database: number, key: string }} target
   * @param {(facts: Facts) => void} onChanged
   */
  constructor(target, onChanged) {
    this.#target = target;
    this.#key = target.key;
    this.#onChanged = onChanged;
    const name = element("h2", { class: "data subject" }, nameText(target.key));
    const parts = [name, this.#facts, this.#actions, this.#problem, this.#value];
    this.root = element("article", { "aria-label": "Selected key" }, ...parts);
    this.#load(false);
  }

  /** @param {boolean} mayHaveChanged */
  #load(mayHaveChanged) {
    const key = this.#key;
    const load = ++this.#loadCount;
    attempt(this.#problem, async () => {
      const options = {
        skip_denied: true,
        dry_run: [
          ["DEL", key],
          ["PEXPIRE", key, "1"],
        ],
      };
      const { replies, denials } = await inspect(this.#target, factCommands(key), options);
      if (load !== this.#loadCount) return;
      const facts = factsOf(replies);
      if (mayHaveChanged || facts.type === "none") this.#onChanged(facts);
      this.#facts.textContent = factsText(facts);
      this.#actions.replaceChildren(button("Reload", () => this.#load(true)));
      if (facts.type === "none") return this.#value.replaceChildren();
      if (denials[1] === null)
        this.#actions.append(button("Set expiry", () => this.#setExpiry(facts)));
      if (denials[0] === null) this.#actions.append(button("Delete key", () => this.#delete()));
      const parts = await this.#partsOf(facts).catch((/** @type {unknown} */ error) => {
        this.#value.replaceChildren();
        throw error;
      });
      if (load === this.#loadCount)
        this.#value.replaceChildren(...parts.filter((part) => part !== null));
    });
  }

  /**
   * @param {Facts} facts
   * @returns {Promise<(HTMLElement | null)[]>}
   */
  async #partsOf(facts) {
    // Unlike the commands for the facts, this one leaves a record if it is denied.
    const type = facts.type ?? (await read(this.#target, ["TYPE", this.#key]));
    if (type === "string") return await this.#string();
    if (type === "ReJSON-RL") return await this.#json(facts);
    const { collection, summary } = TYPES[type] ?? {};
    const commands = summary?.(this.#key) ?? [];
    const summaries = await Promise.all(commands.map((command) => this.#summary(command)));
    return [...(collection === undefined ? [] : await this.#collection(collection)), ...summaries];
  }

  async #string() {
    const key = this.#key;
    const from = Number(this.#positions.at(-1) ?? 0);
    // The extra byte tells whether the value continues.
    const range = ["GETRANGE", key, String(from), String(from + VALUE_BYTES_MAX)];
    const reply = await read(this.#target, range, WHOLE_VALUE);
    const options = { skip_denied: true, dry_run: [["SET", key, "", "IFEQ", "", "KEEPTTL"]] };
    const { replies, denials } = await inspect(this.#target, [["STRLEN", key]], options);
    const value = startOf(reply);
    const isWhole = from === 0 && value === reply;
    const shown = valueText(value);
    const onEdit = () =>
      confirm({
        title: "Edit the value",
        names: [key],
        fields: [{ label: "Value", ...shown, rows: 12 }],
        action: {
          label: "Save",
          run: ([next]) => this.#change([["SET", key, next, "IFEQ", value, "KEEPTTL"]]),
        },
      });
    const length = numberOf(replies[0]);
    const total = length === null ? "" : ` of ${whole.format(length)}`;
    const note = isWhole
      ? `${whole.format(value.length)} bytes${shown.isEscaped ? ", shown with \\xHH escapes" : ""}`
      : `Bytes ${whole.format(from + 1)} to ${whole.format(from + value.length)}${total}; too large to edit here`;
    return [
      textBlock(isWhole && isJson(value) ? jsonText(value) : shown.text),
      this.#footer(
        note,
        value === reply ? null : String(from + VALUE_BYTES_MAX),
        isWhole && denials[0] === null ? button("Edit", onEdit) : null,
      ),
    ];
  }

  /** @param {Facts} facts */
  async #json({ memory, tier }) {
    const key = this.#key;
    const input = element("input", {
      class: "data",
      "aria-label": "JSON path",
      placeholder: "Path, such as $.items[0:10]",
      value: this.#path ?? "",
    });
    const onPath = () => {
      this.#path = input.value.trim();
      this.#load(false);
    };
    const form = toolbar("Show", onPath, input);
    // The node has to read the whole document for any part of it. The memory of a cold one does not tell its size.
    if (this.#path === null && (tier === "cold" || (memory ?? 0) > 2 * VALUE_BYTES_MAX)) {
      const text = `This document is ${tier === "cold" ? "on disk" : "large"}, so it is read only on request.`;
      return [
        element("p", { class: "note" }, `${text} Without a path, its beginning is shown.`),
        form,
      ];
    }
    const path = this.#path || ".";
    const command = ["JSON.GET", key, bytesOf(path)];
    const { replies, denials } = await inspect(this.#target, [command], {
      ...WHOLE_VALUE,
      dry_run: [["JSON.SET", key, "$", "0"]],
    });
    const [reply] = replies;
    if (reply?.error !== undefined)
      return [form, element("p", { class: "problem" }, valueText(reply.error).text)];
    const value = startOf(reply) ?? "";
    const text = jsonText(value);
    const onEdit = () =>
      confirm({
        title: "Edit the document",
        names: [key],
        fields: [{ label: "JSON", text, rows: 16 }],
        action: {
          label: "Save",
          run: ([next]) => this.#change([["JSON.SET", key, "$", next]], { command, reply }),
        },
      });
    const isWhole = value === reply;
    const note = isWhole
      ? `${whole.format(value.length)} bytes`
      : `The first ${bytes(value.length)} of ${bytes(value.length + (reply?.cut ?? 0))}; too large to edit here`;
    const mayEdit = isWhole && path === "." && denials[0] === null;
    return [
      form,
      textBlock(text),
      this.#footer(note, null, mayEdit ? button("Edit", onEdit) : null),
    ];
  }

  /** @param {Collection} type */
  async #collection(type) {
    const key = this.#key;
    const at = this.#positions.at(-1) ?? type.first;
    const reply = await read(this.#target, type.page(key, at));
    if (isMissingElements(reply)) {
      throw new NodeError(
        400,
        "The elements of this page are too large to show. Read them with a command.",
      );
    }
    const { rows, next } = type.rows(reply, at);
    const { moreCells, add } = type;
    if (moreCells !== undefined) {
      const commands = rows.map(([id]) => moreCells(key, startOf(id)));
      const { replies } = await inspect(this.#target, commands.flat(), { skip_denied: true });
      for (const [index, row] of rows.entries())
        row.push(...replies.splice(0, commands[index].length));
    }
    const changes = [
      type.remove(key, "0")[0],
      type.write?.(key, "0", "0"),
      add?.command(key, ["0", "0"].slice(0, add.fields.length)),
    ];
    const options = { skip_denied: true, dry_run: changes.map((change) => change ?? ["DEL", key]) };
    const { replies, denials } = await inspect(this.#target, [[type.length, key]], options);
    const [mayRemove, mayWrite, mayAdd] = changes.map(
      (change, index) => change !== undefined && denials[index] === null,
    );
    const cells = rows.map((row) => {
      const [id, value] = row;
      const isLong = (startOf(value)?.length ?? 0) > CELL_CHARACTERS_MAX;
      // A truncated name would identify another element.
      const isNamed = typeof id === "string";
      const open = () => attempt(this.#problem, () => this.#openElement(type, id, value, mayWrite));
      const remove = () => attempt(this.#problem, () => this.#removeElement(type, id, value));
      const actions = element(
        "span",
        { class: "actions" },
        isNamed && type.read !== undefined && (mayWrite || isLong)
          ? button(mayWrite ? "Edit" : "View", open)
          : null,
        isNamed && mayRemove ? button("Delete", remove) : null,
      );
      return [
        ...row.map((cell, index) => cellOf(cell, index === 0, type.length === "XLEN")),
        actions,
      ];
    });
    const length = numberOf(replies[0]);
    const note = `${whole.format(rows.length)}${length === null ? "" : ` of ${whole.format(length)}`} shown`;
    const columns = [...type.columns, ""].map((title) => ({ title }));
    return [
      scrolling(
        table({ label: "Elements", columns, rows: cells, empty: "This page has no elements." }),
      ),
      this.#footer(
        note,
        next,
        add !== undefined && mayAdd ? button("Add", () => this.#addElement(add)) : null,
      ),
    ];
  }

  /** @param {Command} command */
  async #summary(command) {
    const reply = await read(this.#target, command);
    const isQuantiles = command[0] === "TDIGEST.QUANTILE";
    const pairs = isQuantiles
      ? QUANTILES.map((quantile, at) => [quantile, reply[at]])
      : pairsOf(reply);
    const titles = isQuantiles
      ? ["Quantile", "Value"]
      : command[0] === "TOPK.LIST"
        ? ["Item", "Count"]
        : ["Property", "Value"];
    const rows = pairs
      .slice(0, PAGE_ELEMENTS)
      .map(([name, value]) => [cellOf(name, true), cellOf(value, false)]);
    const view = table({
      label: command[0],
      columns: titles.map((title) => ({ title })),
      rows,
      empty: "There are no items.",
    });
    const note =
      pairs.length > rows.length
        ? element("p", { class: "note" }, `The first ${rows.length}.`)
        : null;
    return element("div", {}, view, note);
  }

  /**
   * @param {string} note
   * @param {string | null} next the next page's position
   * @param {HTMLElement | null} action
   */
  #footer(note, next, action) {
    /** @type {(label: string, positions: string[]) => HTMLElement} */
    const turn = (label, positions) =>
      button(label, () => {
        this.#positions = positions;
        this.#load(false);
      });
    const buttons = [
      this.#positions.length === 0 ? null : turn("Previous", this.#positions.slice(0, -1)),
      next === null ? null : turn("Next", [...this.#positions, next]),
    ];
    const actions = element("span", { class: "actions" }, ...buttons, action);
    return element("div", { class: "footer" }, element("span", { class: "note" }, note), actions);
  }

  /**
   * Reads an element again, because its row may show only its beginning.
   * @param {Collection} type
   * @param {string} id
   * @param {any} listed its value in the row
   */
  async #currentElement(type, id, listed) {
    const command = type.read?.(this.#key, id) ?? [];
    const reply = await read(this.#target, command, WHOLE_VALUE);
    const isSame =
      typeof listed === "string"
        ? reply === listed
        : startOf(reply)?.startsWith(listed?.start) === true;
    if (type.isIndexed ? !isSame : reply === null && listed !== null)
      throw new NodeError(409, "This key has changed since it was loaded. Reload it.");
    return { command, reply };
  }

  /**
   * @param {Collection} type
   * @param {string} id
   * @param {any} listed
   * @param {boolean} mayWrite
   */
  async #openElement(type, id, listed, mayWrite) {
    const current = await this.#currentElement(type, id, listed);
    const { write } = type;
    const value = startOf(current.reply) ?? "";
    const isCut = current.reply?.cut !== undefined;
    const label = type.columns[1];
    confirm({
      title: `${mayWrite && !isCut ? "Edit" : "View"} the ${label.toLowerCase()}`,
      names: [this.#key, id],
      fields: [{ label, ...valueText(value), rows: label === "Score" ? 1 : 8 }],
      ...(isCut
        ? { note: `Only the first ${bytes(value.length)} are shown; too large to edit here.` }
        : {}),
      action:
        write === undefined || !mayWrite || isCut
          ? null
          : { label: "Save", run: ([next]) => this.#change([write(this.#key, id, next)], current) },
    });
  }

  /**
   * @param {Collection} type
   * @param {string} id
   * @param {any} listed
   */
  async #removeElement(type, id, listed) {
    const current = type.isIndexed ? await this.#currentElement(type, id, listed) : undefined;
    if (current?.reply?.cut !== undefined)
      throw new NodeError(400, "This element is too large to delete here.");
    confirm({
      title: "Delete this element?",
      names: [
        this.#key,
        type.isIndexed ? `${id}: ${startOf(listed).slice(0, CELL_CHARACTERS_MAX)}` : id,
      ],
      action: { label: "Delete", run: () => this.#change(type.remove(this.#key, id), current) },
    });
  }

  /** @param {NonNullable<Collection["add"]>} add */
  #addElement({ fields, command }) {
    const run = async (/** @type {string[]} */ values) => {
      if ((await edit(this.#target, [command(this.#key, values)])) === "0") {
        throw new NodeError(
          409,
          `This ${fields[0].toLowerCase()} exists already; nothing was saved.`,
        );
      }
      this.#load(true);
    };
    confirm({
      title: "Add an element",
      names: [this.#key],
      fields: fields.map((label) => ({ label })),
      action: { label: "Add", run },
    });
  }

  /** @param {Facts} facts */
  #setExpiry({ ttlMs }) {
    const key = this.#key;
    const text = ttlMs === null || ttlMs < 0 ? "" : String(Math.ceil(ttlMs / 1000));
    const run = async (/** @type {string[]} */ [value]) => {
      const seconds = value.trim();
      if (seconds !== "" && !/^[1-9]\d{0,11}$/.test(seconds))
        throw new NodeError(400, "Enter a whole number of seconds, at least 1.");
      await this.#change([seconds === "" ? ["PERSIST", key] : ["PEXPIRE", key, `${seconds}000`]]);
    };
    const fields = [{ label: "Seconds from now, or nothing for no expiry", text, rows: 1 }];
    confirm({ title: "Set the expiry", names: [key], fields, action: { label: "Save", run } });
  }

  #delete() {
    confirm({
      title: "Delete this key?",
      names: [this.#key],
      note: "This cannot be undone.",
      action: { label: "Delete", run: () => this.#change([["DEL", this.#key]]) },
    });
  }

  /**
   * @param {readonly Command[]} commands
   * @param {import("./data-api.js").Unchanged} [unchanged]
   */
  async #change(commands, unchanged) {
    await edit(this.#target, commands, unchanged);
    this.#load(true);
  }
}

/** @param {Facts} facts */
function factsText({ type, ttlMs, memory, tier }) {
  if (type === "none") return "This key does not exist.";
  const expiry =
    ttlMs === null ? "" : ttlMs < 0 ? "no expiry" : `expires in ${age(Math.ceil(ttlMs / 1000))}`;
  const label = type === null ? "" : (TYPES[type]?.label ?? type);
  const size = memory === null ? "" : `${bytes(memory)} in memory`;
  return [label, size, expiry, tier === "cold" ? "cold (on disk)" : tier]
    .filter(Boolean)
    .join(" · ");
}

/**
 * Whether the limit on a reply's size has dropped elements, which paging would then skip.
 * @param {any} reply
 * @returns {boolean}
 */
function isMissingElements(reply) {
  return Array.isArray(reply) ? reply.some(isMissingElements) : Array.isArray(reply?.start);
}

/**
 * @param {any} reply
 * @param {boolean} isName
 * @param {boolean} [hasFields] an array holds names and values
 */
function cellOf(reply, isName, hasFields = false) {
  const start = startOf(reply);
  if (start === null || start.error !== undefined) return "";
  const listed = () =>
    hasFields
      ? pairsOf(start)
          .map(([name, value]) => `${startOf(name)}: ${startOf(value)}`)
          .join("\n")
      : start
          .map((/** @type {string} */ number) => Number(Number(number).toPrecision(4)))
          .join(", ");
  const all = Array.isArray(start) ? listed() : start;
  const text = isName ? nameText(all) : valueText(all).text;
  const isCut = start !== reply || text.length > CELL_CHARACTERS_MAX;
  const more = isCut ? element("small", {}, " … (truncated)") : null;
  return element("bdi", { class: "data" }, text.slice(0, CELL_CHARACTERS_MAX), more);
}

/** @param {string} text */
function textBlock(text) {
  return element(
    "pre",
    { class: "scrolling data", tabindex: "0", "aria-label": "Value", role: "group" },
    text,
  );
}

/** @param {HTMLElement} content */
function scrolling(content) {
  return element("div", { class: "scrolling" }, content);
}
