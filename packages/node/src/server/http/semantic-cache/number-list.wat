;; Parses JSON numbers in the usual form of an embedding: `-?0\.\d+`, separated by a comma and an optional space.
;; parse-body.ts has the memory layout.
(module
  (import "list" "memory" (memory 4 4))

  ;; Reads numbers starting at `at` and stores them from `to` up to `end`. Returns the start of the first number in another form,
  ;; or the bitwise complement of the position where something other than a comma follows a number. Leaves the next output
  ;; position at the start of memory.
  (func (export "read") (param $at i32) (param $to i32) (param $end i32) (result i32)
    (local $isNegative i32) (local $digitsAt i32) (local $count i32) (local $behind i32) (local $digits v128) (local $whole i64)
    (block $other
      (loop $next
        (br_if $other (i32.ge_u (local.get $to) (local.get $end)))
        (local.set $isNegative (i32.eq (i32.load8_u (local.get $at)) (i32.const 0x2d)))
        (local.set $digitsAt (i32.add (local.get $at) (local.get $isNegative)))
        (br_if $other (i32.ne (i32.load16_u (local.get $digitsAt)) (i32.const 0x2e30)))
        (local.set $digitsAt (i32.add (local.get $digitsAt) (i32.const 2)))
        ;; Counts digits without a branch, which would be unpredictable: adding 118 sets the top bit of every value above 9.
        (local.set $digits (i8x16.sub (v128.load (local.get $digitsAt)) (i8x16.splat (i32.const 0x30))))
        (local.set $count (i32.ctz (i32.or
          (i8x16.bitmask (i8x16.add_sat_u (local.get $digits) (i8x16.splat (i32.const 118))))
          (i32.shl
            (i8x16.bitmask (i8x16.add_sat_u
              (i8x16.sub (v128.load offset=16 (local.get $digitsAt)) (i8x16.splat (i32.const 0x30)))
              (i8x16.splat (i32.const 118))))
            (i32.const 16)))))
        ;; No digits, or at least 32.
        (br_if $other (i32.eqz (i32.and (local.get $count) (i32.const 31))))
        ;; Pads to 16 digits with zeros, then combines groups of two, four, eight and sixteen.
        (local.set $digits (v128.and (local.get $digits)
          (i8x16.gt_s (i8x16.splat (local.get $count)) (v128.const i8x16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15))))
        (local.set $digits (i32x4.dot_i16x8_s
          (i16x8.shr_u (i16x8.mul (local.get $digits) (i16x8.splat (i32.const 0x0a01))) (i32.const 8))
          (v128.const i16x8 100 1 100 1 100 1 100 1)))
        (local.set $digits (i32x4.dot_i16x8_s
          (i16x8.narrow_i32x4_s (local.get $digits) (local.get $digits))
          (v128.const i16x8 10000 1 10000 1 10000 1 10000 1)))
        (local.set $whole (i64.add
          (i64.mul (i64.extend_i32_u (i32x4.extract_lane 0 (local.get $digits))) (i64.const 100000000))
          (i64.extend_i32_u (i32x4.extract_lane 1 (local.get $digits)))))
        ;; Further digits do not matter to a float32, unless most of the earlier ones were zeros.
        (if (i64.lt_u (local.get $whole) (i64.const 1000000000)) (then
          (br_if $other (i32.gt_u (local.get $count) (i32.const 16)))))
        (local.set $digitsAt (i32.add (local.get $digitsAt) (local.get $count)))
        ;; "e" or "E"
        (local.set $behind (i32.load8_u (local.get $digitsAt)))
        (br_if $other (i32.eq (i32.or (local.get $behind) (i32.const 0x20)) (i32.const 0x65)))
        (i32.store (local.get $to) (i32.or
          (i32.reinterpret_f32 (f32.demote_f64 (f64.div (f64.convert_i64_s (local.get $whole)) (f64.const 1e16))))
          (i32.shl (local.get $isNegative) (i32.const 31))))
        (local.set $to (i32.add (local.get $to) (i32.const 4)))
        (if (i32.ne (local.get $behind) (i32.const 0x2c)) (then
          (i32.store (i32.const 0) (local.get $to))
          (return (i32.xor (local.get $digitsAt) (i32.const -1)))))
        (local.set $at (i32.add (local.get $digitsAt) (i32.const 1)))
        (local.set $at (i32.add (local.get $at)
          (i32.eq (i32.load8_u (local.get $at)) (i32.const 0x20))))
        (br $next)))
    (i32.store (i32.const 0) (local.get $to))
    (local.get $at)))
