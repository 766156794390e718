import { element } from "./elements.js";
import { basic, NodeError, post } from "./node-api.js";

/**
 * @param {HTMLElement} place
 * @param {{ message: string, mayStayNobody: boolean, done: (session: import("./node-api.js").Session) => void }} options
 * `mayStayNobody`: the default user needs no password from here.
 */
export function showLogin(place, { message, mayStayNobody, done }) {
  const problem = element("p", { class: "problem", role: "alert" }, message);
  const user = field({ label: "User", name: "username", value: "default" });
  const password = field({ label: "Password", name: "current-password", isSecret: true });
  const token = field({ label: "Token", name: "token", isSecret: true });
  const byUser = element(
    "fieldset",
    {},
    element("legend", {}, "As a user"),
    user.row,
    password.row,
  );
  const byToken = element("fieldset", {}, element("legend", {}, "Or with a token"), token.row);
  const button = element("button", { type: "submit" }, "Log in");
  const form = element(
    "form",
    { class: "login", method: "post", "aria-labelledby": "login-title" },
    element("img", { src: "console/icon.svg", alt: "", width: 40, height: 40 }),
    element("h1", { id: "login-title" }, "Ferrite"),
    problem,
    byUser,
    byToken,
    button,
  );
  /** @param {string} [authorization] */
  const enter = async (authorization) => {
    button.disabled = true;
    problem.textContent = "";
    try {
      done(await post("login", authorization === undefined ? {} : { authorization }));
    } catch (error) {
      problem.textContent = explained(error);
      button.disabled = false;
      password.input.select();
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const shown = token.input.value.trim();
    const { value } = password.input;
    void enter(shown === "" ? basic(user.input.value || "default", value) : `Bearer ${shown}`);
  });
  if (mayStayNobody) {
    const without = element(
      "button",
      { type: "button", class: "quiet" },
      "Continue without a password",
    );
    without.addEventListener("click", () => void enter());
    form.append(without);
  }
  if (!globalThis.isSecureContext) {
    const warning =
      "This connection is not encrypted: others on the network can read what you type. Set http-tls yes.";
    form.append(element("p", { class: "warning" }, warning));
  }
  place.replaceChildren(form);
  place.hidden = false;
  password.input.focus();
}

/**
 * @param {{ label: string, name: string, value?: string, isSecret?: boolean }} options
 * @returns {{ row: HTMLElement, input: HTMLInputElement }}
 */
function field({ label, name, value = "", isSecret = false }) {
  const type = isSecret ? "password" : "text";
  const autocomplete = name === "token" ? "off" : name;
  const input = element("input", {
    type,
    autocomplete,
    value,
    spellcheck: "false",
    autocapitalize: "none",
  });
  return { row: element("label", {}, element("span", {}, label), input), input };
}

/**
 * @param {unknown} error
 * @returns {string}
 */
function explained(error) {
  if (!(error instanceof NodeError)) throw error;
  return error.message === "unauthorized" ? "There is no such token." : error.message;
}
