/** Redis' `notify-keyspace-events`: a letter for each class of events. */
import { KeyEvent, printEventClasses, readEventClasses } from "../../engine/commands/key-event.ts";
import { accept, refuse, type ValueKind } from "./value-kinds.ts";

export const eventClasses: ValueKind<number> = {
  label: "letters",
  range: "`Ag$lshzxeKEtmdn`",
  manyWords: false,
  parse(text) {
    const classes = readEventClasses(text);
    return classes === null
      ? refuse("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")
      : accept(classes);
  },
  print: printEventClasses,
  // What is printed may leave an `n` out.
  fileLines: (value) => [
    printEventClasses(value & ~KeyEvent.New) + ((value & KeyEvent.New) === 0 ? "" : "n"),
  ],
};
