/** Components that several views use. Preact renders strings as text, never as markup. */
import type { ComponentChildren as Children } from "preact";
import { nameText } from "./bytes-text.ts";

/** A title that begins with # marks a column of numbers. */
type TableProps = { label: string; columns: readonly string[]; rows: Children[][]; empty: string };

/** On narrow screens, rows become cards. Roles are explicit, because browsers drop them when CSS changes the layout. */
export function Table({ label, columns, rows, empty }: TableProps) {
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  const cells = columns.map((title) => ({
    "data-label": title.replace("#", ""),
    class: title.startsWith("#") ? "number" : "text",
  }));
  return (
    <table aria-label={label} role="table">
      <thead role="rowgroup">
        <tr role="row">
          {cells.map((cell) => (
            <th scope="col" role="columnheader" class={cell.class}>
              {cell["data-label"]}
            </th>
          ))}
        </tr>
      </thead>
      <tbody role="rowgroup">
        {rows.map(([first, ...others]) => (
          <tr role="row">
            <th scope="row" role="rowheader" {...cells[0]}>
              {first}
            </th>
            {others.map((content, at) => (
              <td role="cell" {...cells[at + 1]}>
                {content}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The button uses `aria-disabled`, because a closing dialog cannot return the keyboard focus to one that has `disabled`. */
export function Button(props: { label: string; onClick: () => void; disabled?: boolean }) {
  const { label, onClick, disabled = false } = props;
  return (
    <button
      type="button"
      class="quiet"
      aria-disabled={disabled}
      onClick={() => disabled || onClick()}
    >
      {label}
    </button>
  );
}

export function Select<Value extends string | number>(props: {
  label: string;
  options: readonly (readonly [Value, string])[];
  value: Value;
  onChange: (value: Value) => void;
}) {
  const { label, options, value, onChange } = props;
  return (
    <select
      aria-label={label}
      value={value}
      onChange={(event) => onChange(options[event.currentTarget.selectedIndex][0])}
    >
      {options.map(([each, text]) => (
        <option value={each}>{text}</option>
      ))}
    </select>
  );
}

/** A form that the page submits itself. `onSubmit` gets the text of a field by its name. */
export function Form(props: {
  class?: string;
  onSubmit: (field: (name: string) => string) => void;
  children: Children;
}) {
  const submit = (event: Event & { currentTarget: HTMLFormElement }) => {
    event.preventDefault();
    const fields = event.currentTarget.elements;
    props.onSubmit((name) => (fields.namedItem(name) as HTMLInputElement).value);
  };
  return (
    <form method="post" class={props.class ?? "toolbar"} onSubmit={submit}>
      {props.children}
    </form>
  );
}

/** The attributes of a field for keys, commands and credentials. */
export const VERBATIM = { autocapitalize: "none", spellcheck: false, autocomplete: "off" } as const;

export function Problem({ text }: { text: string | undefined }) {
  return text ? (
    <p class="problem" role="alert">
      {text}
    </p>
  ) : null;
}

export function Section({ title, children }: { title: string; children: Children }) {
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

export function Name({ bytes }: { bytes: string }) {
  return <bdi class="data">{nameText(bytes)}</bdi>;
}
