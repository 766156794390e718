import { signal } from "@preact/signals";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Form, Select, VERBATIM } from "./elements.tsx";
import { access, findSession, nodeError, request, type Session } from "./node-api.ts";

const ENTRIES_MAX = 200;
/** Commands that may contain passwords, so their arguments are neither echoed nor kept in the history. */
const SECRET = /^(auth|hello|acl\s+setuser|config\s+set)\b/i;
/** Commands that may change the user. */
const LOGIN = /^(auth|hello)\b/i;
const END = /^(reset|quit)\b/i;

type Outcome = { reply: string; is_error: boolean };

/** They are outside the component, so that they can remain after AUTH. */
const entries = signal<(Outcome & { line: string; node: string })[]>([]);
access.subscribe(() => (entries.value = []));

export function Prompt({ session }: { session: Session }) {
  const [node, setNode] = useState("");
  const [isBusy, setBusy] = useState(false);
  const history = useRef({ lines: [] as string[], at: 0 }).current;
  const input = useRef<HTMLInputElement>(null);
  const log = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => input.current!.focus({ preventScroll: true }), []);
  useLayoutEffect(() => log.current!.scrollTo(0, log.current!.scrollHeight), [entries.value]);

  const run = async (line: string) => {
    if (line === "" || isBusy) return;
    const isSecret = SECRET.test(line);
    if (!isSecret && history.lines.at(-1) !== line) history.lines.push(line);
    history.at = history.lines.length;
    input.current!.value = "";
    setBusy(true);
    const earlier = entries.value.slice(1 - ENTRIES_MAX);
    const accessBefore = access.value;
    const outcome = await request<Outcome>("command", { line, ...(node && { node }) }).catch(
      failed,
    );
    const isLogin = LOGIN.test(line) && !outcome.is_error;
    if (isLogin || END.test(line)) await findSession();
    const entry = { ...outcome, node, line: isSecret ? `${line.split(/\s/, 1)[0]} …` : line };
    if (isLogin || access.value === accessBefore) entries.value = [...earlier, entry];
    setBusy(false);
  };
  const recall = (event: KeyboardEvent) => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step === undefined || history.lines.length === 0) return;
    event.preventDefault();
    history.at = Math.min(history.lines.length, Math.max(0, history.at + step));
    input.current!.value = history.lines[history.at] ?? "";
  };
  const nodes = session.nodes.map(
    (name) => [name === session.node ? "" : name, `On ${name}`] as const,
  );
  return (
    <>
      <div class="log" role="log" aria-label="Replies" tabIndex={0} ref={log}>
        {entries.value.map((entry) => (
          <div class="entry">
            <p>
              {entry.node}
              <span aria-hidden="true">&gt; </span>
              {entry.line}
            </p>
            <pre class={entry.is_error ? "bad" : ""}>{entry.reply}</pre>
          </div>
        ))}
      </div>
      <Form onSubmit={(field) => void run(field("line").trim())}>
        <input
          {...VERBATIM}
          name="line"
          class="data"
          aria-label="Command"
          placeholder="GET greeting"
          ref={input}
          onKeyDown={recall}
        />
        {nodes.length > 1 && (
          <Select label="Node" options={nodes} value={node} onChange={setNode} />
        )}
        <button disabled={isBusy}>Run</button>
      </Form>
    </>
  );
}

function failed(error: unknown): Outcome {
  const { message, status } = nodeError(error);
  return { reply: status === 0 ? `${message} The command may have run.` : message, is_error: true };
}
