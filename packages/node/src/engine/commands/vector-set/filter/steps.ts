/** Converts tokens to postfix order with the shunting-yard algorithm. */
import type { Operand } from "./operand.ts";
import type { Operator } from "./operators.ts";
import type { Token } from "./tokens.ts";

export type Step =
  | { readonly kind: "value"; readonly value: Operand }
  | { readonly kind: "field"; readonly name: string }
  | { readonly kind: "operator"; readonly operator: Operator };

type Waiting = Extract<Token, { kind: "operator" | "open" }>;

/**
 * Returns null unless the steps leave exactly one value. As in Redis, the position of operators is not checked, so `1 2
 * +` is valid.
 */
export function orderSteps(tokens: readonly Token[]): readonly Step[] | null {
  const order = new StepOrder();
  for (const token of tokens) if (!order.take(token)) return null;
  return order.end();
}

class StepOrder {
  readonly #steps: Step[] = [];
  readonly #waiting: Waiting[] = [];
  /** The stack height after the steps so far. */
  #values = 0;

  take(token: Token): boolean {
    switch (token.kind) {
      case "open":
        this.#waiting.push(token);
        return true;
      case "close":
        return this.#close();
      case "operator":
        return this.#operator(token);
      default:
        this.#steps.push(token);
        this.#values++;
        return true;
    }
  }

  end(): readonly Step[] | null {
    while (this.#waiting.length > 0) if (!this.#place(this.#waiting.pop()!)) return null;
    return this.#values === 1 ? this.#steps : null;
  }

  #close(): boolean {
    for (;;) {
      const last = this.#waiting.pop();
      if (last === undefined) return false;
      if (last.kind === "open") return true;
      if (!this.#place(last)) return false;
    }
  }

  #operator(token: Waiting & { kind: "operator" }): boolean {
    const { precedence, isRightAssociative = false } = token.operator;
    const least = isRightAssociative ? precedence + 1 : precedence;
    for (;;) {
      const last = this.#waiting.at(-1);
      if (last?.kind !== "operator" || last.operator.precedence < least) break;
      this.#waiting.pop();
      if (!this.#place(last)) return false;
    }
    this.#waiting.push(token);
    return true;
  }

  /** Returns false for an unclosed parenthesis or a missing operand. */
  #place(token: Waiting): boolean {
    if (token.kind === "open" || this.#values < token.operator.operands) return false;
    this.#values -= token.operator.operands - 1;
    this.#steps.push(token);
    return true;
  }
}
