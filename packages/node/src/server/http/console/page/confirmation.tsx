/** The dialog in which every change is entered and confirmed. */
import { signal } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import { bytesOf, nameText, unescaped } from "./bytes-text.ts";
import { Button, Form, Problem, VERBATIM } from "./elements.tsx";
import { useAction } from "./loading.tsx";
import { access } from "./node-api.ts";

interface Confirmation {
  title: string;
  /** The key and element concerned, as byte strings. */
  names: string[];
  fields?: { label: string; text?: string; isEscaped?: boolean; rows?: number }[];
  note?: string | false;
  /** Without an action, the dialog only shows its fields. `run` gets byte strings. */
  action?: {
    label: string;
    run: (values: string[], isForced: boolean) => Promise<unknown>;
    /** After a conflict, the user may run the action without its conditions. */
    canForce?: boolean;
  };
}

const current = signal<Confirmation | null>(null);
const close = () => void (current.value = null);
access.subscribe(close);

/** The dialog stays open, with the input, if the action fails. */
export function confirm(confirmation: Confirmation): void {
  current.value = confirmation;
}

export function Dialog() {
  return current.value && <OpenDialog {...current.value} />;
}

function OpenDialog({ title, names, fields = [], note, action }: Confirmation) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  const { error, isBusy, run } = useAction();
  const isForced = action?.canForce === true && error?.status === 409;
  // A second attempt could apply the change twice.
  const isFinal = action === undefined || error?.mayHaveRun === true;
  const submit = (field: (name: string) => string) => {
    const values = fields.map(({ label, isEscaped }) =>
      (isEscaped ? unescaped : bytesOf)(field(label)),
    );
    run(() => action!.run(values, isForced).then(() => dialog.current?.close()));
  };
  return (
    <dialog
      ref={dialog}
      aria-label={title}
      onClose={close}
      onCancel={(event) => isBusy && event.preventDefault()}
    >
      <Form class="fields" onSubmit={submit}>
        <h2>{title}</h2>
        {names.map((name) => (
          <p class="data subject">{nameText(name)}</p>
        ))}
        {fields.map(({ label, text = "", rows = 2 }) => (
          <label class="fields">
            <small>{label}</small>
            <textarea
              {...VERBATIM}
              class="data"
              name={label}
              rows={rows}
              readOnly={!action}
              defaultValue={text}
            />
          </label>
        ))}
        {fields.some(({ isEscaped }) => isEscaped) && (
          <small>
            This value is not plain text. \xHH stands for a byte, and \\ for a backslash.
          </small>
        )}
        {note && <small>{note}</small>}
        <Problem text={error?.message} />
        {error?.mayHaveRun && (
          <Problem text="The change may have been saved. Close this dialog and check the key before you try again." />
        )}
        <div class="actions">
          <Button
            label={isFinal ? "Close" : "Cancel"}
            disabled={isBusy}
            onClick={() => dialog.current!.close()}
          />
          {!isFinal && (
            <button
              class={action.label === "Delete" ? "danger" : ""}
              disabled={isBusy}
              // The second half of a double click must not override a conflict.
              onClick={(event) => event.detail > 1 && event.preventDefault()}
            >
              {action.label}
              {isForced && " anyway"}
            </button>
          )}
        </div>
      </Form>
    </dialog>
  );
}
