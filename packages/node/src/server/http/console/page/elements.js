/** Creates DOM elements. Strings always become text nodes and are never parsed as markup. */

/** @typedef {Node | string | number | null} Child */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Readonly<Record<string, string | number | boolean>>} [attributes] true sets an empty attribute; false omits it
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, attributes = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== false) made.setAttribute(name, value === true ? "" : String(value));
  }
  made.append(...children.filter((child) => child !== null).map(nodeOrText));
  return made;
}

/**
 * @param {Node | string | number} child
 * @returns {Node | string}
 */
function nodeOrText(child) {
  return child instanceof Node ? child : String(child);
}

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no #${id}`);
  return found;
}

/**
 * A table whose rows become cards with labelled cells on narrow screens. Roles are explicit, because browsers drop
 * table semantics when CSS changes the layout.
 * @param {{ label: string, columns: readonly { title: string, isNumber?: boolean }[], rows: readonly (readonly Child[])[], empty: string }} parts
 * @returns {HTMLElement}
 */
export function table({ label, columns, rows, empty }) {
  if (rows.length === 0) return element("p", { class: "empty" }, empty);
  const kind = (/** @type {number} */ at) => (columns[at]?.isNumber === true ? "number" : "text");
  const heads = columns.map(({ title }, at) =>
    element("th", { scope: "col", role: "columnheader", class: kind(at) }, title),
  );
  const body = rows.map((cells) =>
    element(
      "tr",
      { role: "row" },
      ...cells.map((cell, at) => {
        const attributes = { "data-label": columns[at]?.title ?? "", class: kind(at) };
        return at === 0
          ? element("th", { scope: "row", role: "rowheader", ...attributes }, cell)
          : element("td", { role: "cell", ...attributes }, cell);
      }),
    ),
  );
  return element(
    "table",
    { "aria-label": label, role: "table" },
    element("thead", { role: "rowgroup" }, element("tr", { role: "row" }, ...heads)),
    element("tbody", { role: "rowgroup" }, ...body),
  );
}

/**
 * @param {string} label
 * @param {() => void} onClick
 * @param {Parameters<typeof element>[1]} [attributes]
 */
export function button(label, onClick, attributes = {}) {
  const made = element("button", { type: "button", class: "quiet", ...attributes }, label);
  made.addEventListener("click", onClick);
  return made;
}

/**
 * @param {string} label
 * @param {readonly (readonly [value: string | number, text: string])[]} options
 */
export function select(label, options) {
  const items = options.map(([value, text]) => element("option", { value }, text));
  return element("select", { "aria-label": label }, ...items);
}

/**
 * A row of controls with a submit button.
 * @param {string} label
 * @param {() => void} onSubmit
 * @param {...Child} controls
 */
export function toolbar(label, onSubmit, ...controls) {
  const submit = element("button", { type: "submit" }, label);
  const form = element("form", { class: "toolbar", method: "post" }, ...controls, submit);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    onSubmit();
  });
  return form;
}
