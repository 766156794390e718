/** The dialog in which every change is entered and confirmed. */
import { bytesOf, nameText, unescaped } from "./bytes-text.js";
import { attempt, problemLine } from "./data-api.js";
import { button, element } from "./elements.js";

/** @typedef {{ label: string, text?: string, isEscaped?: boolean, rows?: number }} Field */

/**
 * Stays open, with the input, if `action.run` fails. Without an action, it only shows its fields.
 * @param {object} parts
 * @param {string} parts.title
 * @param {readonly string[]} parts.names the key and element concerned, as byte strings
 * @param {readonly Field[]} [parts.fields]
 * @param {string} [parts.note]
 * @param {{ label: string, run: (values: string[]) => Promise<void> } | null} parts.action gets byte strings
 */
export function confirm({ title, names, fields = [], note, action }) {
  const problem = problemLine();
  const inputs = fields.map(({ text = "", rows = 2 }) =>
    element(
      "textarea",
      { class: "data", rows, spellcheck: "false", readonly: action === null },
      text,
    ),
  );
  const isDeletion = action?.label === "Delete";
  const submit = element(
    "button",
    { type: "submit", class: isDeletion && "danger" },
    action?.label ?? "",
  );
  const cancel = button(action === null ? "Close" : "Cancel", () => dialog.close(), {
    autofocus: fields.length === 0,
  });
  const form = element(
    "form",
    { method: "post" },
    element("h2", {}, title),
    ...names.map((name) => element("p", { class: "data subject" }, nameText(name))),
    ...fields.map(({ label }, at) => element("label", {}, element("small", {}, label), inputs[at])),
    fields.some(({ isEscaped }) => isEscaped)
      ? element(
          "small",
          {},
          "This value is not plain text. \\xHH stands for a byte, and \\\\ for a backslash.",
        )
      : null,
    note === undefined ? null : element("small", {}, note),
    problem,
    element("div", { class: "actions" }, cancel, action === null ? null : submit),
  );
  const dialog = element("dialog", { "aria-label": title }, form);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const values = inputs.map(({ value }, at) =>
      fields[at].isEscaped ? unescaped(value) : bytesOf(value),
    );
    submit.disabled = true;
    attempt(problem, async () => {
      await action?.run(values).finally(() => (submit.disabled = false));
      dialog.close();
    });
  });
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}
