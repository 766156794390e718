/**
 * Runs promise callbacks at deterministic points: after an event that may have settled a promise, all of them run
 * before the next event. They run in creation order, so the seed still determines the run.
 */
export class MicrotaskRunner {
  /** An event may have settled a promise. */
  isDue = false;

  async turn(): Promise<void> {
    this.isDue = false;
    // A tick runs once the microtask queue is empty. Wait for two, because in-process streams also close and resume on
    // a tick.
    await nextTick();
    await nextTick();
  }
}

function nextTick(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
