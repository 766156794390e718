/** The commands' interface to the process and the terminal, so that tests can replace it. */
import type { NodeHandle, StartNodeOptions } from "@ferrite/node";

export interface World {
  /** Writes a line to standard output. */
  print(line: string): void;
  /** Writes binary data to standard output, and resolves with its size once it is written. */
  writeBytes(pieces: AsyncIterable<Buffer>): Promise<number>;
  /** Writes a line to standard error. */
  complain(line: string): void;
  /**
   * A server calls this before it starts to serve. Afterwards, a line that cannot be written is dropped instead of
   * ending the program.
   */
  outliveOutput(): Promise<void>;
  readonly style: Style;
  readonly isTerminal: boolean;
  /** The terminals of standard output and standard error, for redrawing. Null for a file, a pipe or a dumb terminal. */
  readonly screens: { readonly output: Screen | null; readonly notices: Screen | null };
  /**
   * Whether the program was started on a terminal that has since been closed. This distinguishes a hangup from a reload
   * request.
   */
  terminalIsGone(): boolean;
  readonly input: InputPort;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
  readonly hostname: string;
  readonly version: string;
  /** The command that starts this program again: the executable, the options of Node.js and the script. */
  readonly self: { readonly executable: string; readonly args: readonly string[] };
  /** Imports the server only when it is called, so that `ferrite --help` stays fast. */
  startNode(options: StartNodeOptions): Promise<NodeHandle>;
  /** Sends assignments like READY=1 to systemd. Rejects on failure. */
  notifySystemd(assignments: readonly string[]): Promise<void>;
  /** Signals, and the IPC channel to a parent process. */
  readonly process: ProcessPort;
}

/** Receives a command's exit status. */
export type Finish = (code: number) => void;

/** Standard input. */
export interface InputPort {
  /** Whether a user can be prompted. */
  readonly isTerminal: boolean;
  readAll(): Promise<Buffer>;
  /** Streams the input, which may be larger than memory. */
  pieces(): AsyncIterable<Uint8Array>;
  /** Prompts for a line and reads it without echo. @throws CliError interrupted */
  readHidden(prompt: string): Promise<string>;
}

/** A terminal that supports cursor control. */
export interface Screen {
  /** The current size, which changes when the window is resized. */
  readonly columns: number;
  readonly rows: number;
  /** Writes the text without adding a newline. */
  write(text: string): void;
}

/** Text styles. They return the text unchanged if color is off. */
export interface Style {
  bold(text: string): string;
  dim(text: string): string;
  good(text: string): string;
  bad(text: string): string;
  /** Highlights a value that has just changed. */
  changed(text: string): string;
  /** The terminal's width, or Infinity without a terminal. */
  readonly columns: number;
}

/** The part of Node's `process` that the commands use. */
export interface ProcessPort {
  readonly pid: number;
  on(event: StopSignal, listener: () => void): unknown;
  on(event: "message", listener: (message: unknown) => void): unknown;
  on(event: "disconnect", listener: () => void): unknown;
  off(event: StopSignal, listener: () => void): unknown;
  off(event: "message", listener: (message: unknown) => void): unknown;
  /** Undefined without an IPC channel. */
  readonly send?:
    | ((
        message: unknown,
        handle: undefined,
        options: undefined,
        callback: (error: Error | null) => void,
      ) => boolean)
    | undefined;
  readonly disconnect?: (() => void) | undefined;
  /** Exits at once, without waiting for pending work. */
  exit(code: number): never;
}

export type StopSignal = "SIGINT" | "SIGTERM" | "SIGHUP";

/** The exit status after the reader of standard output has closed it, as a shell reports SIGPIPE. */
export const READER_GONE_EXIT_CODE = 141;

/** The exit statuses with which a shell reports these signals. */
export const SIGNAL_EXIT_CODES: Readonly<Record<StopSignal, number>> = {
  SIGHUP: 129,
  SIGINT: 130,
  SIGTERM: 143,
};
