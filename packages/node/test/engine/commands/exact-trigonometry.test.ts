import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { asin, cos, sin } from "../../../src/engine/commands/geo/exact-trigonometry.ts";

/**
 * Each row holds an argument and its sine, cosine and arc sine. They were computed from power series to 60 digits and then rounded
 * to the nearest double.
 */
const KNOWN = [
  [0.1, 0.09983341664682815, 0.9950041652780258, 0.1001674211615598],
  [0.5, 0.479425538604203, 0.8775825618903728, 0.5235987755982989],
  [0.7, 0.644217687237691, 0.7648421872844885, 0.775397496610753],
  [0.75, 0.6816387600233341, 0.7316888688738209, 0.848062078981481],
  [0.9, 0.7833269096274834, 0.6216099682706644, 1.1197695149986342],
  [0.999999, 0.8414704445051698, 0.5403031473388544, 1.5693821131146521],
  [1, 0.8414709848078965, 0.5403023058681398, 1.5707963267948966],
  [1e-9, 1e-9, 1, 1e-9],
  [1.5, 0.9974949866040544, 0.0707372016677029, null],
  [3, 0.1411200080598672, -0.9899924966004454, null],
  [-2.5, -0.5984721441039565, -0.8011436155469337, null],
  [Math.PI, 1.2246467991473532e-16, -1, null],
  [Math.PI / 2, 1, 6.123233995736766e-17, null],
  [0.323833, 0.3182026602787587, 0.9480227143858532, 0.32977800104505145],
  [0.150849, 0.15027754516034444, 0.9886438486232444, 0.15142704433698642],
  [0.650934, 0.6059296839268019, 0.7955182072940669, 0.7088141375064453],
  [0.072436, 0.07237267164712505, 0.997377659865438, 0.07249949500430504],
  [0.535882, 0.5105995979525627, 0.8598186149244975, 0.5655520623915316],
  [0.365689, 0.35759282097177153, 0.9338776013961629, 0.37437296900396305],
  [0.057999, 0.057966488484034545, 0.9983185294347843, 0.05803156630599475],
  [0.507436, 0.4859379277559667, 0.8739933239837916, 0.5322066243706276],
  [0.037496, 0.037487214367330775, 0.9992971073504505, 0.03750479181381946],
  [0.433646, 0.42018211341540673, 0.9074398005188896, 0.4485350967598819],
  [0.069855, 0.06979820170772871, 0.9975611314793531, 0.06991193726795017],
  [0.090713, 0.0905886405907488, 0.995888396456109, 0.09083787354638281],
] as const;

/** Whether the values differ by at most one unit in the last place. */
function areNeighbours(left: number, right: number): boolean {
  return Math.abs(left - right) <= Math.abs(right) * 2 ** -52;
}

describe("Sine, cosine and arc sine", () => {
  test.each(KNOWN)("are rounded correctly for %d", (value, sine, cosine, arc) => {
    expect([sin(value), cos(value)]).toEqual([sine, cosine]);
    if (arc !== null) expect(asin(value)).toBe(arc);
  });

  test("differ from Math.sin, Math.cos and Math.asin by at most one unit in the last place", async () => {
    await fc.assert(
      fc.property(fc.double({ min: -Math.PI, max: Math.PI, noNaN: true }), (angle) => {
        expect(areNeighbours(sin(angle), Math.sin(angle))).toBe(true);
        expect(areNeighbours(cos(angle), Math.cos(angle))).toBe(true);
      }),
    );
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 1, noNaN: true }), (sine) => {
        expect(areNeighbours(asin(sine), Math.asin(sine))).toBe(true);
      }),
    );
  });
});
