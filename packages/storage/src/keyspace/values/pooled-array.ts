interface ArrayType<Elements> {
  new (buffer: ArrayBufferLike, byteOffset: number, length: number): Elements;
  readonly BYTES_PER_ELEMENT: number;
}

/** A typed array with undefined contents. A short one is cut from the pool of Buffers, which is much cheaper than memory of its own. */
export function pooledArray<Elements>(type: ArrayType<Elements>, length: number): Elements {
  const { buffer, byteOffset } = Buffer.allocUnsafe(length * type.BYTES_PER_ELEMENT);
  return new type(buffer, byteOffset, length);
}
