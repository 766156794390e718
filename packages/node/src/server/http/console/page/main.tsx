/** The console's entry point: the login, or the header and the tabs of the session. */
import { render } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { HotKeys, SlowLog } from "./activity-views.tsx";
import { Dialog } from "./confirmation.tsx";
import { Button, Problem } from "./elements.tsx";
import { clock } from "./formats.ts";
import { KeysView } from "./keys-view.tsx";
import { useAction, useLoad } from "./loading.tsx";
import { LoginView } from "./login-view.tsx";
import { summaryOf, type Status } from "./members-view.tsx";
import { MemoryView } from "./memory-view.tsx";
import {
  access,
  findSession,
  logOut,
  refreshSession,
  request,
  session,
  type Session,
} from "./node-api.ts";
import { Overview } from "./overview.tsx";
import { navigate, route } from "./route.ts";
import { UsersView } from "./users-view.tsx";

const POLL_MS = 3000;
const TABS = [
  { id: undefined, title: "Overview", View: Overview },
  { id: "keys", title: "Keys", View: KeysView },
  { id: "memory", title: "Memory", View: MemoryView },
  { id: "users", title: "Users", View: UsersView },
  { id: "slow-log", title: "Slow log", View: SlowLog },
  { id: "hot-keys", title: "Hot keys", View: HotKeys },
];

function Console({ current }: { current: Session }) {
  const { node, user, token, may } = current;
  const contact = useLoad(refreshSession, [], POLL_MS);
  const status = useLoad(may.status && (() => request<Status>("api/cluster/status")), [], POLL_MS);
  const logout = useAction();
  const tabs = may.commands ? TABS : TABS.slice(0, 1);
  const shown = tabs.find(({ id }) => id === route.value.tab) ?? tabs[0];
  // A view sends no command before it is opened, and keeps its state afterwards.
  const opened = useRef(new Set()).current.add(shown);
  useLayoutEffect(() => void (document.title = `${node} – Ferrite`), [node]);

  const failure = contact.error ?? (may.status ? status.error : undefined);
  const since = contact.error && contact.last && ` Last contact: ${clock(contact.last.atMs)}.`;
  const summary = failure
    ? { text: `${failure.message}${since ?? ""}`, isHealthy: false }
    : may.status && status.last && summaryOf(status.last.value);
  return (
    <div id="console">
      <header class="top">
        <h1>
          <img src="console/icon.svg" alt="" width="26" height="26" />
          {node}
        </h1>
        <p role="status" class={summary && !summary.isHealthy ? "bad" : ""}>
          {summary && summary.text}
        </p>
        <div class="actions">
          <span>{user ?? `token ${token}`}</span>
          <Button label="Log out" disabled={logout.isBusy} onClick={() => logout.run(logOut)} />
        </div>
      </header>
      <Problem
        text={
          logout.error &&
          `The logout failed, so you may still be logged in. ${logout.error.message}`
        }
      />
      <nav aria-label="Views" hidden={tabs.length === 1}>
        {tabs.map((tab) => (
          <button
            type="button"
            class="tab"
            aria-current={tab === shown}
            onClick={() => navigate({ tab: tab.id })}
          >
            {tab.title}
          </button>
        ))}
      </nav>
      <main class={contact.error ? "old" : ""}>
        {tabs
          .filter((tab) => opened.has(tab))
          .map((tab) => (
            <section key={tab.title} aria-label={tab.title} hidden={tab !== shown}>
              <tab.View session={current} status={status} isShown={tab === shown} />
            </section>
          ))}
      </main>
      <Dialog />
    </div>
  );
}

function Page() {
  const current = session.value;
  return current ? <Console key={access.value} current={current} /> : <LoginView />;
}

render(<Page />, document.getElementById("page")!);
void findSession();
