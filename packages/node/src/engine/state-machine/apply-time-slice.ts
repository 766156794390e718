/** Limits how long apply runs without yielding to the event loop. */
export interface ApplyTimeSlice {
  /** Checked between the commands of an entry, and while many unblocked clients are served. True postpones the rest. */
  isOver(): boolean;
}

/** This many unblocked clients are served without yielding, so no read runs between them and the record that unblocked them. */
export const SERVED_AT_ONCE_MIN = 128;
