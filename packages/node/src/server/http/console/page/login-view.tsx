import { useLayoutEffect, useRef } from "preact/hooks";
import { Button, Form, Problem, VERBATIM } from "./elements.tsx";
import { useAction } from "./loading.tsx";
import { basic, logIn, loginOffer } from "./node-api.ts";

export function LoginView() {
  const offer = loginOffer.value;
  const { error, isBusy, run } = useAction();
  const password = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    password.current?.focus();
    password.current?.select();
  }, [offer === null, error]);
  if (offer === null) return null;
  const submit = (field: (name: string) => string) => {
    const token = field("token").trim();
    run(() =>
      logIn(token ? `Bearer ${token}` : basic(field("user") || "default", field("password"))),
    );
  };
  const problem = error?.message === "unauthorized" ? "There is no such token." : error?.message;
  return (
    <Form class="login" onSubmit={submit}>
      <img src="console/icon.svg" alt="" width="40" height="40" />
      <h1>Ferrite</h1>
      <Problem text={isBusy ? "" : (problem ?? offer.message)} />
      <fieldset>
        <legend>As a user</legend>
        <label>
          User <input {...VERBATIM} name="user" autocomplete="username" defaultValue="default" />
        </label>
        <label>
          Password{" "}
          <input name="password" type="password" autocomplete="current-password" ref={password} />
        </label>
      </fieldset>
      <fieldset>
        <legend>Or with a token</legend>
        <label>
          Token <input {...VERBATIM} name="token" type="password" />
        </label>
      </fieldset>
      <button disabled={isBusy}>Log in</button>
      {offer.needsNoPassword && (
        <Button label="Continue without a password" onClick={() => run(logIn)} />
      )}
      {!isSecureContext && (
        <small class="doubtful">
          This connection is not encrypted: others on the network can read what you type. Set
          http-tls yes.
        </small>
      )}
    </Form>
  );
}
