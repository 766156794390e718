/** The key browser: a search, its keys grouped by prefix, and the selected key. */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Button, Form, Name, Problem, Select, VERBATIM } from "./elements.tsx";
import { age, bytes, whole } from "./formats.ts";
import { DATABASES } from "./key-scan.ts";
import { KeySearch, type Listed } from "./key-search.ts";
import { KeyView } from "./key-view.tsx";
import { randomId, type Session } from "./node-api.ts";
import { navigate, route } from "./route.ts";
import { typeLabel, TYPES } from "./value-types.ts";

const LISTED_KEYS_MAX = 10_000;
/** Larger groups start closed. */
const OPEN_GROUP_KEYS_MAX = 8;
const GROUP_LEVELS_MAX = 6;
const TYPE_OPTIONS = ["", ...Object.keys(TYPES)].map(
  (name) => [name, typeLabel(name) || "All types"] as const,
);

export function KeysView({ session }: { session: Session }) {
  const { search: text = "", type = "", key } = route.value;
  const database = Number(route.value.database ?? 0);
  const [submitCount, setSubmitCount] = useState(0);
  const [search, searchId] = useMemo(
    () => [new KeySearch(), randomId()] as const,
    [text, type, database, submitCount],
  );
  const input = useRef<HTMLInputElement>(null);
  const detail = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    input.current!.value = text;
    void search.start(text, type, database, (named) =>
      navigate({ key: route.peek().key ?? named }, "replaceState"),
    );
    return () => void (search.isAbandoned = true);
  }, [search]);
  const submit = (changes: Parameters<typeof navigate>[0]) => {
    navigate({ search: input.current!.value || undefined, key: undefined, ...changes });
    setSubmitCount(submitCount + 1);
  };
  const select = (chosen: string) => {
    navigate({ key: chosen });
    detail.current!.scrollIntoView({ block: "nearest" });
  };

  const { keys, isScanning, isDone, problem } = search.state.value;
  const isFull = keys.length >= LISTED_KEYS_MAX;
  const rest = isDone ? "" : isFull ? "; narrow the search to see others" : " so far";
  const count = `${whole.format(keys.length)} ${keys.length === 1 ? "key" : "keys"}${rest}`;
  return (
    <>
      <Form onSubmit={() => submit({})}>
        <input
          {...VERBATIM}
          type="search"
          class="data"
          aria-label="Key or pattern"
          placeholder="Key or pattern, such as user:*"
          ref={input}
        />
        <Select
          label="Type"
          options={TYPE_OPTIONS}
          value={type}
          onChange={(next) => submit({ type: next || undefined })}
        />
        {session.shards.length === 0 && (
          <Select
            label="Database"
            options={DATABASES}
            value={database}
            onChange={(next) => submit({ database: String(next) })}
          />
        )}
        <button>Search</button>
      </Form>
      <Problem text={problem} />
      <div class="browser">
        <div>
          <div class="key-list" role="group" aria-label="Found keys">
            <Groups
              key={searchId}
              keys={keys}
              shared={0}
              level={0}
              selected={key}
              select={select}
            />
          </div>
          <div class="footer">
            <span class="note" aria-live="polite">
              {isScanning ? "Scanning…" : count}
            </span>
            {!isDone && !isFull && (
              <Button label="Scan more" disabled={isScanning} onClick={() => void search.scan()} />
            )}
          </div>
        </div>
        <div ref={detail}>
          {key === undefined ? (
            <p class="empty">Select a key to see its value.</p>
          ) : (
            <KeyView
              key={`${searchId} ${key}`}
              database={database}
              name={key}
              onRead={(facts) => search.update(key, facts)}
            />
          )}
        </div>
      </div>
    </>
  );
}

/** `shared` is the length of the keys' common prefix. */
function Groups(props: {
  keys: Listed[];
  shared: number;
  level: number;
  selected: string | undefined;
  select: (key: string) => void;
}) {
  const { keys, shared, level, selected, select } = props;
  const [toggled, setToggled] = useState<Record<string, boolean>>({});
  const byPrefix = Map.groupBy(keys, ({ key }) =>
    level < GROUP_LEVELS_MAX ? key.slice(0, key.indexOf(":", shared) + 1) : "",
  );
  const groups = [...byPrefix].filter(([prefix, own]) => prefix !== "" && own.length > 1);
  const grouped = new Set(groups.flatMap(([, own]) => own));
  const folders = groups.map(([prefix, own]) => {
    const startsOpen =
      own.length <= OPEN_GROUP_KEYS_MAX ||
      byPrefix.size === 1 ||
      selected?.startsWith(prefix) === true;
    const isOpen = toggled[prefix] ?? startsOpen;
    const toggle = (event: Event) => {
      event.preventDefault();
      setToggled({ ...toggled, [prefix]: !isOpen });
    };
    return (
      <details key={`group ${prefix}`} open={isOpen}>
        <summary onClick={toggle}>
          <Name bytes={prefix.slice(shared)} /> <small>({whole.format(own.length)})</small>
        </summary>
        <div>
          {isOpen && <Groups {...props} keys={own} shared={prefix.length} level={level + 1} />}
        </div>
      </details>
    );
  });
  const rows = keys
    .filter((each) => !grouped.has(each))
    .map(({ key, isCut, type, ttlMs, memory, tier }) => {
      const facts = [
        typeLabel(type),
        memory !== null && bytes(memory),
        ttlMs !== null && ttlMs >= 0 && `${age(Math.ceil(ttlMs / 1000))} left`,
        tier === "cold" && "cold",
        isCut && "name too long to open",
      ];
      return (
        <button
          key={`key ${key}`}
          type="button"
          class="key"
          disabled={isCut}
          aria-current={key === selected}
          onClick={() => select(key)}
        >
          <Name bytes={key} /> <small>{facts.filter(Boolean).join(" · ")}</small>
        </button>
      );
    });
  return <>{[...folders, ...rows]}</>;
}
