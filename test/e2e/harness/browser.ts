/** Launches headless Chromium, and drives the console's data views in it as a user would. */
import { existsSync } from "node:fs";
import { chromium, type Browser, type Locator, type Page } from "playwright-core";
import type { TestNode } from "./cluster.ts";

/** Chromium comes from Debian's package. It is required in CI, so that the browser tests always run somewhere. */
export const CHROMIUM = "/usr/bin/chromium";
export const mayBeSkipped: boolean = !existsSync(CHROMIUM) && process.env["CI"] !== "true";
export const PASSWORD = "a-password-of-the-browser-test";

/** The flags keep the browser off the network. */
export function launchBrowser(executablePath: string = CHROMIUM): Promise<Browser> {
  const disabled = ["gpu", "quic", "background-networking", "component-update", "sync"];
  const args = ["--no-first-run", ...disabled.map((name) => `--disable-${name}`)];
  return chromium.launch({ executablePath, args });
}

export class ConsoleUser {
  readonly page: Page;
  /** Alerts, script errors, violations of the content security policy, and requests to other hosts. */
  readonly problems: string[] = [];
  readonly list: Locator;
  readonly detail: Locator;
  readonly dialog: Locator;

  /** Logs in, and opens a tab. */
  static async open(
    browser: Browser,
    node: TestNode,
    name: string,
    tab = "Keys",
  ): Promise<ConsoleUser> {
    const origin = `http://${node.host}:${node.httpPort}`;
    const user = new ConsoleUser(await (await browser.newContext()).newPage(), origin);
    const authorization = `Basic ${btoa(`${name}:${PASSWORD}`)}`;
    await user.page.request.post(`${origin}/console/login`, { headers: { authorization } });
    await user.page.goto(`${origin}/console`);
    await user.click(tab);
    return user;
  }

  constructor(page: Page, origin: string) {
    this.page = page;
    this.list = page.getByRole("group", { name: "Found keys" });
    this.detail = page.getByRole("article", { name: "Selected key" });
    this.dialog = page.getByRole("dialog");
    page.setDefaultTimeout(30_000);
    page.on("dialog", (dialog) => this.problems.push(dialog.message()));
    page.on("pageerror", (error) => this.problems.push(error.message));
    page.on("console", (message) => {
      if (/Content Security Policy|Trusted/.test(message.text()))
        this.problems.push(message.text());
    });
    page.on("request", (request) => {
      if (!request.url().startsWith(`${origin}/`)) this.problems.push(request.url());
    });
  }

  /** Fills in the login form. */
  async logIn(name: string): Promise<void> {
    await this.page.getByLabel("User").fill(name);
    await this.page.getByLabel("Password").fill(PASSWORD);
    await this.click("Log in");
    await this.page.getByRole("banner").getByText(name, { exact: true }).waitFor();
  }

  /** Runs a line at the prompt, and returns its reply. */
  async run(line: string): Promise<string | null> {
    const replies = this.page.getByRole("log").locator("pre");
    const prompt = this.page.getByLabel("Command", { exact: true });
    await prompt.fill(line);
    const count = await replies.count();
    await prompt.press("Enter");
    return await replies.nth(count).textContent();
  }

  click(name: string, within: Page | Locator = this.page): Promise<void> {
    return within.getByRole("button", { name, exact: true }).click();
  }

  /** Resolves when the scan has paused or ended. */
  async search(pattern: string): Promise<void> {
    await this.page.getByLabel("Key or pattern").fill(pattern);
    await this.click("Search");
    await this.page
      .getByRole("region", { name: "Keys", exact: true })
      .getByText(/^[\d,]+ keys?( so far)?$/)
      .waitFor();
  }

  /** Opens a key by its name, and waits for a text in its view. */
  async show(key: string, text: string | RegExp): Promise<void> {
    await this.search(key);
    await this.detail.getByText(text).first().waitFor();
  }

  row(text: string): Locator {
    return this.detail.getByRole("row").filter({ hasText: text });
  }

  /** Fills the dialog's fields, confirms it, and waits until it has closed. */
  async confirm(label: string, ...values: readonly string[]): Promise<void> {
    for (const [at, value] of values.entries())
      await this.dialog.getByRole("textbox").nth(at).fill(value);
    await this.click(label, this.dialog);
    await this.dialog.waitFor({ state: "detached" });
  }
}
