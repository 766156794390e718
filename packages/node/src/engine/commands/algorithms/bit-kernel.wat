;; Loops over bitmaps and HyperLogLog registers. bit-kernel.ts describes each function and has its JavaScript equivalent.
(module
  (import "vectors" "memory" (memory 2 2))

  (func (export "countOnes") (param $at i32) (param $length i32) (result i32)
    (local $end i32) (local $ones i64)
    (local.set $end (i32.add (local.get $at) (local.get $length)))
    (loop $next
      (local.set $ones (i64.add (local.get $ones) (i64.add
        (i64.add (i64.popcnt (i64.load (local.get $at))) (i64.popcnt (i64.load offset=8 (local.get $at))))
        (i64.add (i64.popcnt (i64.load offset=16 (local.get $at))) (i64.popcnt (i64.load offset=24 (local.get $at)))))))
      (local.set $at (i32.add (local.get $at) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (i32.wrap_i64 (local.get $ones)))

  (func (export "combine") (param $target i32) (param $source i32) (param $length i32) (param $table i32)
    (local $end i32) (local $ifOne v128) (local $ifBoth v128) (local $left v128) (local $right v128)
    (local.set $end (i32.add (local.get $target) (local.get $length)))
    (local.set $ifOne (i32x4.splat (i32.sub (i32.const 0) (i32.and (local.get $table) (i32.const 1)))))
    (local.set $ifBoth (i32x4.splat (i32.sub (i32.const 0) (i32.shr_u (local.get $table) (i32.const 1)))))
    (loop $next
      (local.set $left (v128.load (local.get $target)))
      (local.set $right (v128.load (local.get $source)))
      (v128.store (local.get $target) (v128.or
        (v128.and (v128.xor (local.get $left) (local.get $right)) (local.get $ifOne))
        (v128.and (v128.and (local.get $left) (local.get $right)) (local.get $ifBoth))))
      (local.set $source (i32.add (local.get $source) (i32.const 16)))
      (local.set $target (i32.add (local.get $target) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $target) (local.get $end)))))

  ;; Each lane takes the three bytes of four registers, and spreads them over its four bytes.
  (func (export "raiseRegisters") (param $target i32) (param $packed i32) (param $count i32)
    (local $end i32) (local $bits v128) (local $order v128) (local $low v128) (local $high v128)
    (local.set $end (i32.add (local.get $target) (local.get $count)))
    (local.set $order (v128.const i8x16 0 1 1 2 3 4 4 5 6 7 7 8 9 10 10 11))
    (local.set $low (i16x8.splat (i32.const 0x003f)))
    (local.set $high (i16x8.splat (i32.const 0x3f00)))
    (loop $next
      ;; The first half of a lane has its two registers in bits 0 to 11, and the second half in bits 4 to 15.
      (local.set $bits (i16x8.mul
        (i8x16.swizzle (v128.load (local.get $packed)) (local.get $order))
        (v128.const i16x8 16 1 16 1 16 1 16 1)))
      (v128.store (local.get $target) (i8x16.max_u (v128.load (local.get $target)) (v128.or
        (v128.and (i16x8.shr_u (local.get $bits) (i32.const 4)) (local.get $low))
        (v128.and (i16x8.shr_u (local.get $bits) (i32.const 2)) (local.get $high)))))
      (local.set $packed (i32.add (local.get $packed) (i32.const 12)))
      (local.set $target (i32.add (local.get $target) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $target) (local.get $end)))))

  ;; Takes 2,048 bytes at a time, so that the 8-bit counters cannot overflow. An equal byte gives -1.
  (func (export "countBytes") (param $at i32) (param $length i32) (param $value i32) (result i32)
    (local $end i32) (local $partEnd i32) (local $wanted v128) (local $part v128) (local $sums v128)
    (local.set $end (i32.add (local.get $at) (local.get $length)))
    (local.set $wanted (i8x16.splat (local.get $value)))
    (loop $nextPart
      (local.set $part (v128.const i64x2 0 0))
      (local.set $partEnd (i32.add (local.get $at) (i32.const 2048)))
      (loop $next
        (local.set $part (i8x16.sub (local.get $part) (i8x16.add
          (i8x16.add
            (i8x16.eq (v128.load (local.get $at)) (local.get $wanted))
            (i8x16.eq (v128.load offset=16 (local.get $at)) (local.get $wanted)))
          (i8x16.add
            (i8x16.eq (v128.load offset=32 (local.get $at)) (local.get $wanted))
            (i8x16.eq (v128.load offset=48 (local.get $at)) (local.get $wanted))))))
        (local.set $at (i32.add (local.get $at) (i32.const 64)))
        (br_if $next (i32.lt_u (local.get $at) (local.get $partEnd))))
      (local.set $sums (i32x4.add (local.get $sums)
        (i32x4.extadd_pairwise_i16x8_u (i16x8.extadd_pairwise_i8x16_u (local.get $part)))))
      (br_if $nextPart (i32.lt_u (local.get $at) (local.get $end))))
    (i32.add
      (i32.add (i32x4.extract_lane 0 (local.get $sums)) (i32x4.extract_lane 1 (local.get $sums)))
      (i32.add (i32x4.extract_lane 2 (local.get $sums)) (i32x4.extract_lane 3 (local.get $sums))))))
