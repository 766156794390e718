;; Dot products of a query with vectors in Redis's stored form; stored-products.ts has the memory layout. Floats are added in
;; Redis's order, rounding each sum: four products in sequence, added alternately to the first and the second sum.
(module
  (import "vectors" "memory" (memory 12 12))

  ;; int8 values, 16 at a time. The query is padded with zeros.
  (func (export "ofBytes") (param $row i32) (param $length i32) (result i32)
    (local $query i32) (local $end i32) (local $left v128) (local $right v128) (local $sums v128)
    (local.set $query (i32.const 64))
    (local.set $end (i32.add (local.get $query) (local.get $length)))
    (loop $next
      (local.set $left (v128.load (local.get $query)))
      (local.set $right (v128.load (local.get $row)))
      (local.set $sums (i32x4.add (local.get $sums) (i32x4.add
        (i32x4.dot_i16x8_s
          (i16x8.extend_low_i8x16_s (local.get $left))
          (i16x8.extend_low_i8x16_s (local.get $right)))
        (i32x4.dot_i16x8_s
          (i16x8.extend_high_i8x16_s (local.get $left))
          (i16x8.extend_high_i8x16_s (local.get $right))))))
      (local.set $query (i32.add (local.get $query) (i32.const 16)))
      (local.set $row (i32.add (local.get $row) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $query) (local.get $end))))
    (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $sums)) (i32x4.extract_lane 1 (local.get $sums)))
      (i32.add (i32x4.extract_lane 2 (local.get $sums)) (i32x4.extract_lane 3 (local.get $sums)))))

  ;; `bytes` bytes of floats, 16 floats at a time. Leaves both sums at the start of memory.
  (func (export "ofFloats") (param $row i32) (param $bytes i32)
    (local $query i32) (local $end i32) (local $first f32) (local $second f32) (local $sums v128)
    (local $a v128) (local $b v128) (local $c v128) (local $d v128) (local $low v128) (local $lower v128)
    (local.set $query (i32.const 64))
    (local.set $end (i32.add (local.get $query) (local.get $bytes)))
    (block $done (loop $next
      (br_if $done (i32.ge_u (local.get $query) (local.get $end)))
      (local.set $a (f32x4.mul (v128.load (local.get $query)) (v128.load (local.get $row))))
      (local.set $b (f32x4.mul
        (v128.load offset=16 (local.get $query)) (v128.load offset=16 (local.get $row))))
      (local.set $c (f32x4.mul
        (v128.load offset=32 (local.get $query)) (v128.load offset=32 (local.get $row))))
      (local.set $d (f32x4.mul
        (v128.load offset=48 (local.get $query)) (v128.load offset=48 (local.get $row))))
      ;; The first products of all four, then the second ones, and so on.
      (local.set $low (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23
        (local.get $a) (local.get $b)))
      (local.set $lower (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23
        (local.get $c) (local.get $d)))
      (local.set $a (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31
        (local.get $a) (local.get $b)))
      (local.set $c (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31
        (local.get $c) (local.get $d)))
      (local.set $sums (f32x4.add
        (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $low) (local.get $lower))
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31
          (local.get $low) (local.get $lower))))
      (local.set $sums (f32x4.add (local.get $sums)
        (i8x16.shuffle 0 1 2 3 4 5 6 7 16 17 18 19 20 21 22 23 (local.get $a) (local.get $c))))
      (local.set $sums (f32x4.add (local.get $sums)
        (i8x16.shuffle 8 9 10 11 12 13 14 15 24 25 26 27 28 29 30 31 (local.get $a) (local.get $c))))
      (local.set $first (f32.add (local.get $first) (f32x4.extract_lane 0 (local.get $sums))))
      (local.set $second (f32.add (local.get $second) (f32x4.extract_lane 1 (local.get $sums))))
      (local.set $first (f32.add (local.get $first) (f32x4.extract_lane 2 (local.get $sums))))
      (local.set $second (f32.add (local.get $second) (f32x4.extract_lane 3 (local.get $sums))))
      (local.set $query (i32.add (local.get $query) (i32.const 64)))
      (local.set $row (i32.add (local.get $row) (i32.const 64)))
      (br $next)))
    (f32.store (i32.const 0) (local.get $first))
    (f32.store (i32.const 4) (local.get $second))))
