/**
 * Node.js defines `Buffer` and `performance` as getters, so every use of them costs a call that V8 cannot inline. As plain properties
 * they are constants to the compiler. This is only for a process that the node owns.
 */
export function makeGlobalsPlain(): void {
  for (const name of ["Buffer", "performance"] as const) {
    Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true });
  }
}
