/** What the views of the value types share. Each view is built from one reading, so its buttons act on exactly what it shows. */
import type { ComponentChildren } from "preact";
import type { Command, Conditions, Reader, Reply, Seen, Target } from "./data-api.ts";
import { Button } from "./elements.tsx";

export interface OpenKey {
  key: string;
  target: Target;
  /** It remembers what the view shows. */
  reader: Reader;
  /** Holds while the key exists with its type. */
  exists: Seen[];
  /** The positions of the pages up to the current one, except the first. */
  positions: string[];
  setPositions: (positions: string[]) => void;
  /** Edits the key, and then reads it again. */
  change: (commands: Command[], conditions: Conditions) => Promise<Reply>;
  /** Shows the error of an action. */
  attempt: (action: () => Promise<unknown>) => void;
}

/** `next` is the position of the next page. */
export function Footer(props: {
  open: OpenKey;
  note: string;
  next: string | null;
  children: ComponentChildren;
}) {
  const {
    open: { positions, setPositions },
    note,
    next,
    children,
  } = props;
  return (
    <div class="footer">
      <span class="note">{note}</span>
      <span class="actions">
        {positions.length > 0 && (
          <Button label="Previous" onClick={() => setPositions(positions.slice(0, -1))} />
        )}
        {next !== null && (
          <Button label="Next" onClick={() => setPositions([...positions, next])} />
        )}
        {children}
      </span>
    </div>
  );
}
