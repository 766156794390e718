import { element } from "./elements.js";
import { NodeError, post } from "./node-api.js";

const ENTRIES_MAX = 200;
/** Commands that may contain passwords, so their arguments are neither echoed nor kept in the history. */
const SECRET = /^\s*(auth|hello|acl\s+setuser|config\s+set)\b/i;
/** Commands that may change the user. */
const LOGIN = /^\s*(auth|hello)\b/i;
const END = /^\s*(reset|quit)\b/i;

/**
 * @param {HTMLElement} place
 * @param {{ onLogin: () => void, onEnd: () => void }} events
 */
export function showPrompt(place, { onLogin, onEnd }) {
  /** @type {string[]} */
  const history = [];
  let at = 0;
  const log = element("div", { class: "log", role: "log", "aria-label": "Replies", tabindex: "0" });
  const input = element("input", {
    type: "text",
    id: "command",
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
    placeholder: "GET greeting",
    "aria-label": "Command",
  });
  const run = element("button", { type: "submit" }, "Run");
  const form = element("form", { class: "prompt", method: "post" }, input, run);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const line = input.value.trim();
    if (line === "" || run.disabled) return;
    const isSecret = SECRET.test(line);
    if (!isSecret && history.at(-1) !== line) history.push(line);
    at = history.length;
    input.value = "";
    run.disabled = true;
    const shown = isSecret ? `${line.split(/\s+/, 1)[0]} …` : line;
    void answer(line).then((reply) => {
      log.append(entry(shown, reply));
      while (log.childElementCount > ENTRIES_MAX) log.firstElementChild?.remove();
      log.scrollTop = log.scrollHeight;
      run.disabled = false;
      if (reply.hasEnded || END.test(line)) onEnd();
      else if (LOGIN.test(line) && !reply.isError) onLogin();
    });
  });
  input.addEventListener("keydown", (event) => {
    const step = event.key === "ArrowUp" ? -1 : event.key === "ArrowDown" ? 1 : 0;
    if (step === 0 || history.length === 0) return;
    event.preventDefault();
    at = Math.min(history.length, Math.max(0, at + step));
    input.value = history[at] ?? "";
  });
  place.replaceChildren(log, form);
}

/**
 * @param {string} line
 * @returns {Promise<{ text: string, isError: boolean, hasEnded: boolean }>}
 */
async function answer(line) {
  try {
    const { reply, is_error: isError } = await post("command", { body: { line } });
    return { text: reply, isError, hasEnded: false };
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    return { text: error.message, isError: true, hasEnded: error.status === 401 };
  }
}

/**
 * @param {string} line
 * @param {{ text: string, isError: boolean }} reply
 * @returns {HTMLElement}
 */
function entry(line, { text, isError }) {
  return element(
    "div",
    { class: "entry" },
    element("p", {}, element("span", { "aria-hidden": "true" }, "> "), line),
    element("pre", { class: isError ? "refused" : "answered" }, text),
  );
}
