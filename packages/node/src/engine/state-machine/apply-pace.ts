/** How long apply may go on at a time. */
export interface ApplyPace {
  /** Asked after each command of an entry that has more of them, and between very many clients that one has woken. True: the rest of them waits. */
  isOver(): boolean;
}

/** So many clients are served however long it takes: no read comes between them and the record that has woken them. */
export const SERVED_AT_ONCE_MIN = 128;
