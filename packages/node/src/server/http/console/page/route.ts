/** The open tab, search and key. They are in the URL's fragment, so that a reload, a link and the Back button restore them. */
import { signal } from "@preact/signals";
import { identity } from "./node-api.ts";

type Route = { [Name in "tab" | "search" | "type" | "database" | "key"]?: string | undefined };

const fromUrl = (): Route => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));

export const route = signal(fromUrl());
addEventListener("popstate", () => (route.value = fromUrl()));

/** An undefined value removes its part. */
export function navigate(changes: Route, how: "pushState" | "replaceState" = "pushState"): void {
  const parts = Object.entries({ ...route.peek(), ...changes }).filter(
    (part): part is [string, string] => part[1] !== undefined,
  );
  const fragment = parts.length === 0 ? "" : `#${new URLSearchParams(parts).toString()}`;
  if (fragment !== location.hash) history[how](null, "", fragment || location.pathname);
  route.value = fromUrl();
}

// The next user must not see the key names of the previous one.
let previous: string | null = null;
identity.subscribe((current) => {
  if (previous !== null) navigate({ search: undefined, key: undefined }, "replaceState");
  previous = current;
});
