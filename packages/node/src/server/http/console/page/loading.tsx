/** All data of the node passes through `useLoad` and `Result`, so that data which could not be renewed is marked as old. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { Problem } from "./elements.tsx";
import { clock } from "./formats.ts";
import { nodeError, type NodeError } from "./node-api.ts";

interface LoadState<Value> {
  last?: { value: Value; atMs: number };
  error?: NodeError;
  isLoading: boolean;
}

export type Load<Value> = LoadState<Value> & { reload: () => void };

/** Loads when `inputs` change, and every `pollMs` while the page is visible. Without `load`, it pauses. */
export function useLoad<Value>(
  load: ((signal: AbortSignal) => Promise<Value>) | false,
  inputs: readonly unknown[],
  pollMs = 0,
): Load<Value> {
  const [state, setState] = useState<LoadState<Value>>({ isLoading: load !== false });
  const [reloadCount, setReloadCount] = useState(0);
  useLayoutEffect(() => {
    if (load === false) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    let isRunning = false;
    const run = async () => {
      isRunning = true;
      try {
        const last = { value: await load(signal), atMs: Date.now() };
        if (!signal.aborted) setState({ last, isLoading: false });
      } catch (thrown) {
        const error = nodeError(thrown);
        // After a refusal, the user may no longer be allowed to see the previous value.
        const isRefusal = error.status >= 400 && error.status <= 403;
        if (!signal.aborted)
          setState((old) => ({ ...(!isRefusal && old), error, isLoading: false }));
      }
      isRunning = false;
    };
    setState((old) => ({ ...old, isLoading: true }));
    void run();
    const poll = () => void (pollMs > 0 && !document.hidden && !isRunning && run());
    const timer = pollMs > 0 ? setInterval(poll, pollMs) : undefined;
    document.addEventListener("visibilitychange", poll, { signal });
    return () => {
      controller.abort();
      clearInterval(timer);
    };
  }, [...inputs, load === false, pollMs, reloadCount]);
  return { ...state, reload: () => setReloadCount((count) => count + 1) };
}

export function Result<Value>(props: {
  of: Load<Value>;
  children: (value: Value) => ComponentChildren;
}) {
  const { last, error, isLoading } = props.of;
  const age = last && `Out of date: this is from ${clock(last.atMs)}. `;
  return (
    <>
      <Problem text={error && `${age ?? ""}${error.message}`} />
      {last && (
        <div class={error ? "result old" : "result"} aria-busy={isLoading}>
          {props.children(last.value)}
        </div>
      )}
    </>
  );
}

/** Runs a user's actions, and keeps the error of the latest one. */
export function useAction() {
  const [state, setState] = useState<{ error?: NodeError; isBusy?: true }>({});
  const run = (action: () => Promise<unknown>): void => {
    setState({ isBusy: true });
    void action().then(
      () => setState({}),
      (error: unknown) => setState({ error: nodeError(error) }),
    );
  };
  return { error: state.error, isBusy: state.isBusy === true, run };
}
