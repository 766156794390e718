;; Scores compact vectors (row-form.ts) against a query; memory-map.ts has the memory layout. Sums are integers, so
;; plain-similarity.ts gets the same results.
(module
  (import "vectors" "memory" (memory 1 65536))

  (func $similarity (param $row i32) (result f32)
    (local $end i32) (local $query i32)
    (local $lower v128) (local $codes v128) (local $products v128) (local $sums v128)
    (local.set $end (i32.add (local.get $row) (i32.shl (i32.load (i32.const 0)) (i32.const 4))))
    (local.set $query (i32.const 64))
    (local.set $lower (v128.const i32x4 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f))
    ;; Two blocks at a time. Relaxed SIMD is unspecified only for codes above 127, and these end at 15. The 16-bit sums must
    ;; hold 8 * 127 * 15.
    (loop $blocks
      (local.set $codes (v128.load (local.get $row)))
      (local.set $products (i16x8.add
        (i16x8.relaxed_dot_i8x16_i7x16_s
        (v128.load (local.get $query))
        (v128.and (local.get $codes) (local.get $lower)))
        (i16x8.relaxed_dot_i8x16_i7x16_s
        (v128.load offset=16 (local.get $query))
        (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower)))))
      (local.set $codes (v128.load offset=16 (local.get $row)))
      (local.set $products (i16x8.add (local.get $products) (i16x8.add
        (i16x8.relaxed_dot_i8x16_i7x16_s
        (v128.load offset=32 (local.get $query))
        (v128.and (local.get $codes) (local.get $lower)))
        (i16x8.relaxed_dot_i8x16_i7x16_s
        (v128.load offset=48 (local.get $query))
        (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower))))))
      (local.set $sums
        (i32x4.add (local.get $sums) (i32x4.extadd_pairwise_i16x8_s (local.get $products))))
      (local.set $query (i32.add (local.get $query) (i32.const 64)))
      (local.set $row (i32.add (local.get $row) (i32.const 32)))
      (br_if $blocks (i32.lt_u (local.get $row) (local.get $end))))
    ;; Twice the sum less the offset of the query, times the scale, which follows the codes.
    (f32.mul
      (f32.convert_i32_s
        (i32.sub
          (i32.shl
            (i32.add
              (i32.add (i32x4.extract_lane 0 (local.get $sums)) (i32x4.extract_lane 1 (local.get $sums)))
              (i32.add (i32x4.extract_lane 2 (local.get $sums)) (i32x4.extract_lane 3 (local.get $sums))))
            (i32.const 1))
          (i32.load (i32.const 8))))
      (f32.load (local.get $row))))

  (func $total (param $sums v128) (result i32)
    (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $sums)) (i32x4.extract_lane 1 (local.get $sums)))
      (i32.add (i32x4.extract_lane 2 (local.get $sums)) (i32x4.extract_lane 3 (local.get $sums)))))

  (func $rowOf (param $slot i32) (result i32)
    (i32.add (i32.const 12352) (i32.mul (local.get $slot) (i32.load (i32.const 4)))))

  ;; Scores consecutive rows.
  (func (export "scoreRange") (param $first i32) (param $count i32)
    (local $row i32) (local $score i32) (local $end i32)
    (local.set $row (call $rowOf (local.get $first)))
    (local.set $score (i32.const 8256))
    (local.set $end (i32.add (local.get $score) (i32.shl (local.get $count) (i32.const 2))))
    (loop $next
      (if (i32.lt_u (local.get $score) (local.get $end)) (then
        (f32.store (local.get $score) (call $similarity (local.get $row)))
        (local.set $row (i32.add (local.get $row) (i32.load (i32.const 4))))
        (local.set $score (i32.add (local.get $score) (i32.const 4)))
        (br $next)))))

  ;; Listed rows are scattered, and memory latency dominates. So they are prefetched by touching every `stride` bytes up to `last`,
  ;; across all rows first, so that the CPU overlaps the misses. At least one row must be listed.
  (func $touch (param $end i32) (param $stride i32) (param $last i32)
    (local $listed i32) (local $at i32) (local $touched i32)
    ;; $rowOf is inlined by hand, because V8 would make a call per row, as it would for $total.
    (local $rowBytes i32)
    (local.set $rowBytes (i32.load (i32.const 4)))
    (loop $line
      (local.set $listed (i32.const 4160))
      (loop $row
        (local.set $touched (i32.or (local.get $touched)
          (i32.load offset=12352 (i32.add (local.get $at) (i32.mul (i32.load (local.get $listed)) (local.get $rowBytes))))))
        (local.set $listed (i32.add (local.get $listed) (i32.const 4)))
        (br_if $row (i32.lt_u (local.get $listed) (local.get $end))))
      (local.set $at (i32.add (local.get $at) (local.get $stride)))
      (br_if $line (i32.le_u (local.get $at) (local.get $last))))
    ;; The store keeps the loads from being optimized away.
    (i32.store (i32.const 12) (local.get $touched)))

  ;; Scores the rows that are listed.
  (func (export "scoreListed") (param $count i32)
    (local $listed i32) (local $end i32) (local $rowBytes i32)
    (if (i32.eqz (local.get $count)) (then (return)))
    (local.set $rowBytes (i32.load (i32.const 4)))
    (local.set $listed (i32.const 4160))
    (local.set $end (i32.add (local.get $listed) (i32.shl (local.get $count) (i32.const 2))))
    (call $touch (local.get $end) (i32.const 64) (i32.shl (i32.load (i32.const 0)) (i32.const 4)))
    (loop $next
      (f32.store offset=4096 (local.get $listed) (call $similarity
        (i32.add (i32.const 12352) (i32.mul (i32.load (local.get $listed)) (local.get $rowBytes)))))
      (local.set $listed (i32.add (local.get $listed) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $listed) (local.get $end)))))

  ;; Keeps the listed rows whose sample (row-form.ts) has a product of at least `least` with the query, and returns their count.
  (func (export "siftListed") (param $count i32) (param $least i32) (result i32)
    (local $listed i32) (local $end i32) (local $kept i32) (local $last i32) (local $row i32) (local $at i32) (local $query i32)
    (local $lower v128) (local $codes v128) (local $products v128) (local $sums v128)
    (if (i32.eqz (local.get $count)) (then (return (i32.const 0))))
    (local.set $lower (v128.const i32x4 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f))
    (local.set $last (i32.sub (i32.shl (i32.load (i32.const 0)) (i32.const 4)) (i32.const 64)))
    (local.set $listed (i32.const 4160))
    (local.set $end (i32.add (local.get $listed) (i32.shl (local.get $count) (i32.const 2))))
    (call $touch (local.get $end) (i32.const 320) (local.get $last))
    (loop $next
      (local.set $row (i32.add (i32.const 12352) (i32.mul (i32.load (local.get $listed)) (i32.load (i32.const 4)))))
      (local.set $at (local.get $row))
      (local.set $query (i32.const 64))
      (local.set $sums (v128.const i32x4 0 0 0 0))
      ;; The sums of 16 bits have to hold 16 * 127 * 15.
      (loop $stride
        (local.set $codes (v128.load (local.get $at)))
        (local.set $products (i16x8.add
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load (local.get $query)) (v128.and (local.get $codes) (local.get $lower)))
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=16 (local.get $query)) (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower)))))
        (local.set $codes (v128.load offset=16 (local.get $at)))
        (local.set $products (i16x8.add (local.get $products) (i16x8.add
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=32 (local.get $query)) (v128.and (local.get $codes) (local.get $lower)))
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=48 (local.get $query)) (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower))))))
        (local.set $codes (v128.load offset=32 (local.get $at)))
        (local.set $products (i16x8.add (local.get $products) (i16x8.add
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=64 (local.get $query)) (v128.and (local.get $codes) (local.get $lower)))
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=80 (local.get $query)) (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower))))))
        (local.set $codes (v128.load offset=48 (local.get $at)))
        (local.set $products (i16x8.add (local.get $products) (i16x8.add
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=96 (local.get $query)) (v128.and (local.get $codes) (local.get $lower)))
          (i16x8.relaxed_dot_i8x16_i7x16_s
            (v128.load offset=112 (local.get $query)) (v128.and (i16x8.shr_u (local.get $codes) (i32.const 4)) (local.get $lower))))))
        (local.set $sums (i32x4.add (local.get $sums) (i32x4.extadd_pairwise_i16x8_s (local.get $products))))
        (local.set $query (i32.add (local.get $query) (i32.const 640)))
        (local.set $at (i32.add (local.get $at) (i32.const 320)))
        (br_if $stride (i32.le_u (i32.sub (local.get $at) (local.get $row)) (local.get $last))))
      (i32.store offset=4160 (i32.shl (local.get $kept) (i32.const 2)) (i32.load (local.get $listed)))
      (local.set $kept (i32.add (local.get $kept) (i32.ge_s (call $total (local.get $sums)) (local.get $least))))
      (local.set $listed (i32.add (local.get $listed) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $listed) (local.get $end))))
    (local.get $kept))

  ;; Loads a row's levels (2 * code - 15) as the query.
  (func (export "repeatRow") (param $slot i32)
    (local $row i32) (local $end i32) (local $query i32)
    (local $codes v128) (local $lower v128) (local $upper v128) (local $sums v128)
    (local.set $row (call $rowOf (local.get $slot)))
    (local.set $end (i32.add (local.get $row) (i32.shl (i32.load (i32.const 0)) (i32.const 4))))
    (local.set $query (i32.const 64))
    (loop $block
      (local.set $codes (v128.load (local.get $row)))
      (local.set $lower (i8x16.sub
        (v128.and
          (i16x8.shl (local.get $codes) (i32.const 1))
          (v128.const i32x4 0x1e1e1e1e 0x1e1e1e1e 0x1e1e1e1e 0x1e1e1e1e))
        (v128.const i32x4 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f)))
      (local.set $upper (i8x16.sub
        (v128.and
          (i16x8.shr_u (local.get $codes) (i32.const 3))
          (v128.const i32x4 0x1e1e1e1e 0x1e1e1e1e 0x1e1e1e1e 0x1e1e1e1e))
        (v128.const i32x4 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f 0x0f0f0f0f)))
      (v128.store (local.get $query) (local.get $lower))
      (v128.store offset=16 (local.get $query) (local.get $upper))
      (local.set $sums (i32x4.add (local.get $sums) (i32x4.extadd_pairwise_i16x8_s
        (i16x8.extadd_pairwise_i8x16_s (i8x16.add (local.get $lower) (local.get $upper))))))
      (local.set $query (i32.add (local.get $query) (i32.const 32)))
      (local.set $row (i32.add (local.get $row) (i32.const 16)))
      (br_if $block (i32.lt_u (local.get $row) (local.get $end))))
    (i32.store (i32.const 8) (i32.mul (i32.const 15) (call $total (local.get $sums))))))
